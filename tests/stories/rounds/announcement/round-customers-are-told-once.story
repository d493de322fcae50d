# A rolling update with a date restarts containers of two customers, one of whom has guests on three nodes.
# One announcement, reminder, beginning and end for each of them, none for the third, and one public maintenance.
# It would hurt if each node sent its own emails and had its own maintenance.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
quiet-turns 5m
rounds
ct 101 on pve1
vm 201 on pve2
vm 202 on pve2
ct 301 on pve3
ct 302 on pve3
guest 302 tag customer-bakery
customer acme owns 101 owns 201 owns 301
customer bakery speaks de in DE Europe/Berlin
customer clinic owns 202
restarts announced 1h go_on
system all offers kernel 7.0.14-2-pve
at 10s round start in 3h "order: [pve1, pve2, pve3]"
at 6m round show
at 7m customers ledger
at 10m round approve
at 20m customers acme reads
at 21m customers bakery reads
at 4h customers public
at 4h customers maintenances
until 4h1m
expect journal letters-written occasion=announced 1
expect journal letters-written 4
expect round 1 is finished
