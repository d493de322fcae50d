# A rolling update is approved for a date. Before it, a fan of pve4 raises an alert for a while.
# An approval that stands, and an update that runs on its date.
# It would hurt if every passing alert cancelled an update that was approved and announced.

nodes 4
begins 2026-12-07T09:00:00Z
channels oncall ops
quiet-turns 30m
mode approve
rounds
when any
vm 101 on pve1
system all publishes openssl 3.5.4-1
at 10s round start at 2026-12-07T11:00:00Z "refresh: true" "nodes: [pve1]"
at 10m round approve
at 20m alarm pve4 FAN1
at 35m clears pve4 FAN1
until 2h20m
expect never waits round-approval after 11m
expect never did upgrade before 2h
expect round 1 is finished
