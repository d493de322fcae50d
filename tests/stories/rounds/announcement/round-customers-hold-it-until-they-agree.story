# One customer objects to the date of a rolling update, and another stays silent. Their guests are not on its first node.
# No drain before the objection is withdrawn and an operator has waived the missing answer, which then holds for all nodes.
# It would hurt if the update began although a customer was promised that it would not.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
rounds
vm 101 on pve1
ct 201 on pve2
ct 301 on pve3
customer acme owns 201
customer bakery owns 301
restarts announced 5m ask
system all offers kernel 7.0.14-2-pve
at 10s round begin in 20m "order: [pve1, pve2, pve3]"
at 5m customers acme answers later
at 22m round show
at 23m customers acme answers read
at 25m customers ledger
at 26m ask proceed "bakery agreed by telephone"
until 50m
expect never did anything before "ask proceed"
expect round 1 is finished
