# A fan fails on a node that an announced rolling update has drained, so the node goes to a technician.
# Emails and a maintenance about urgent work for that node, beside those of the rolling update.
# It would hurt if its customers heard nothing of the repair because the node's case had been silent so far.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
rounds
soak 1m
ct 101 on pve1
ct 201 on pve2
customer acme owns 101
customer bakery owns 201
restarts announced 5m go_on
system all offers kernel 7.0.14-2-pve
at 10s round begin in 10m "nodes: [pve1, pve2]" "order: [pve1, pve2]"
after handed-over 5s flaps pve1 FAN3 times 3 every 10
after handed-over 3m sensor pve1 FAN3 good
after handed-over 4m ask done
at 25m round stop
at 27m customers of 2 public
at 27m customers public
until 28m
expect journal letters-written occasion=begun case=2 after journal handed-over
