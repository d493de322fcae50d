# A rolling update with a date watches its first node for an hour, so the second is done in the next night.
# An announcement that gives each container its own night, and one maintenance that shows the pause.
# It would hurt if the status page said between the nights that the work was over, or that servers were interrupted.

nodes 3
begins 2027-01-12T21:30:00Z
channels oncall ops
quiet-turns 30m
when nights UTC mon-sun 22:00-23:00
rounds
when any
ct 101 on pve1
ct 201 on pve2
customer acme owns 101 owns 201
restarts announced 5m go_on
system all offers kernel 7.0.14-2-pve
at 0s round begin at 2027-01-12T22:00:00Z "nodes: [pve1, pve2]" "when: nights" "first: {soak: 1h}"
at 20m customers acme reads
at 26h customers public
until 26h1m
expect journal letters-written occasion=announced 1
expect never journal letters-written occasion=finished before did reboot on=pve2
expect journal letters-written occasion=finished
