# After a failed migration, pitlane's VM gets a device. A further request has the drain planned again.
# The new plan does not shut that VM down, although the policy allows it for other guests.
# With its VM off, pitlane could neither finish the drain nor undo it.

nodes 3
immovable shut-down
vm 101 on pve2
vm 102 on pve2
self guest 102
at 30s spoil-move 102 aborted
at 30s spoil-move 102 aborted
at 30s spoil-move 102 aborted
at 1m ask drain pve2 yes
at 90s changed 102 device hostpci0 added
at 5m ask drain pve2 yes shut-down 101
until 10m
expect waits self-on-node
expect never did shutdown
