# pitlane dies as a drain begins, and a person ends HA maintenance.
# The next day it asks again, and goes on after the new approval.
# It would hurt if it shut a guest down by yesterday's yes.

nodes 3
channels oncall ops
ceph 1
vm 101 on pve2 ha
vm 102 on pve2
vm 103 on pve2
at 10s ask drain pve2 yes shut-down 103
after draining 1s pitlane dies for 72000
at 10m human maintenance off pve2
at 20h30m ask approve
until 20h45m
expect journal approval-too-old 1
expect never did shutdown before "ask approve"
expect never did maintenance_on after 5m before "ask approve"
expect told about approve
expect guest 103 is stopped on pve2
expect case 1 is handed-over
