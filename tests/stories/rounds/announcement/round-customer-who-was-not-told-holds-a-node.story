# While an announced rolling update runs, a customer starts a container on its last node.
# That only this node waits, until the customer agrees; a delay is told only to those whose node is still to come.
# It would hurt if the announcement to others covered a customer who never got it.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
rounds
ct 101 on pve1
ct 201 on pve2
customer acme owns 101
customer bakery owns 201
restarts announced 5m go_on
system all offers kernel 7.0.14-2-pve
at 0s human stops 201
at 1m round begin in 10m "nodes: [pve1, pve2]" "order: [pve1, pve2]"
at 12m human starts 201
at 20m round show
at 62m customers bakery answers read
at 75m customers public
until 76m
expect never migrate 201 before "bakery answers"
expect migrate 201
