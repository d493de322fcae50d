# A rolling update was planned by a released version, which stored neither its effect on each guest nor their owners.
# One announcement with the containers of both remaining nodes, when the waiting update gets a date.
# It would hurt if an upgrade of pitlane left a running update without a way to tell its customers.

nodes 3
begins 2027-01-12T09:00:00Z
rounds
vm 101 on pve1
ct 201 on pve2
ct 301 on pve3
guest 301 tag customer-acme
customer acme owns 201
restarts announced 5m go_on
system all offers kernel 7.0.14-2-pve
at 10s round start "order: [pve1, pve2, pve3]"
at 1m customers round as released
at 2m round approve
at 8m round reschedule in 10m
at 9m customers acme reads
until 30m
expect journal letters-written occasion=announced 1
expect never migrate 201 before journal letters-written occasion=announced
expect round 1 is finished
