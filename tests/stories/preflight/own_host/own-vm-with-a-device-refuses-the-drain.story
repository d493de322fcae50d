# pitlane's VM has a passed-through device, and the policy shuts down guests that cannot move.
# The drain is refused, although a person has agreed to any plan. So is a rolling update.
# With its VM off, pitlane could neither finish the drain nor undo it.

nodes 3
channels pager ops
rounds
immovable shut-down
vm 101 on pve2
vm 102 on pve2 device hostpci0
self guest 102
at 10s round begin "work: reboot" "nodes: [pve2]"
at 3m ask drain pve2 yes
at 4m status
until 5m
expect round 1 is refused
expect waits self-on-node
expect never did shutdown
expect never did migrate
