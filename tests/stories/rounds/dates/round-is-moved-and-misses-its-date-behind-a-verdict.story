# Dates in the past and outside the window are refused. The rolling update is moved by a day, and keeps its approval.
# On that night its first node may not leave, because another node is down.
# When the window closes its case is withdrawn, and the missed date is reported with that reason.

nodes 3
begins 2026-12-07T09:00:00Z
channels oncall ops
quiet-turns 30m
when nights UTC mon-sun 22:00-22:25
rounds
when any
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 5s round begin at 2026-12-06T22:00:00Z "when: nights"
at 6s round begin at 2026-12-08T12:00:00Z "when: nights"
at 10s round begin at 2026-12-07T22:00:00Z "when: nights" "nodes: [pve1, pve2]"
at 1h round reschedule at 2026-12-08T22:00:00Z
at 1d12h55m dies pve3
at 1d13h round show
at 1d13h30m round show
until 1d13h31m
expect round 1 is missed
expect never did anything
