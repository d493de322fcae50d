# Guest 101 has the first start order, and has lost its hook script.
# pitlane tries it three times, then starts the later guest and arms HA.
# It pages about guest 101.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1
vm 102 on pve2 ha
startup 101 order 1
at 10s ask cluster stop
after cluster-stopped 10s hook 101 missing on pve1
after cluster-stopped 1m ask cluster start
until closed
expect did start on=101 3
expect journal guest-left-off guest=101
expect paged about started
expect guest 101 is stopped on pve1
expect guest 102 runs on pve2
expect ha is armed
