# A rolling update without a date finishes a node that nobody notices, and waits at a customer's container until it gets a date.
# No email before that date is set, and the same maintenance on the status page from the first node to the last.
# It would hurt if the customer were told that the work had begun before being asked.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
rounds
vm 101 on pve1
ct 201 on pve2
customer acme owns 201
restarts announced 5m go_on
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1, pve2]" "order: [pve1, pve2]"
at 6m round show
at 7m round reschedule in 15m
at 35m customers public
at 35m customers maintenances
until 36m
expect never journal letters-written before "round reschedule"
expect never migrate 201 before 22m
expect migrate 201
