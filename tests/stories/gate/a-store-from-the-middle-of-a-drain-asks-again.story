# pitlane's host returns to a snapshot from the middle of a drain that ended hours ago.
# pitlane asks for a new approval, and the operator cancels the case.
# It would hurt if the node were drained again, and the guest that was shut down for it went off again.

nodes 3
channels oncall ops
ceph 1
soak 5m
vm 101 on pve2 ha
vm 102 on pve2
vm 103 on pve2
at 10s ask drain pve2 yes shut-down 103
after draining 20s store snapshot
after handed-over 2m ask done
at 3h store rolls back
at 190m ask abort "the work is over"
until closed
expect did maintenance_off before 1h
expect journal approval-too-old 1
expect never did maintenance_on after 1h
expect never did migrate after 1h
expect never did shutdown after 1h
expect guests as before
