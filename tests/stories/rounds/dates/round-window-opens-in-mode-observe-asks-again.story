# The window of an approved rolling update without a date opens in mode observe.
# It needs a new approval, but not before the window opens.
# It would hurt if a reload began the update.

nodes 3
begins 2027-01-12T21:50:00Z
when nights UTC mon-sun 22:00-04:00
rounds
vm 101 on pve1
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1]" "when: nights"
at 5m mode observe
at 15m mode approve
at 25m round approve
until 40m
expect never says "loses its approval" before 9m
expect never journal drain-begins before 25m
expect did upgrade 1
