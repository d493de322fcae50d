# A BMC that starts rates its RAID controller as bad for a minute, and then as good.
# pitlane reads the details again while it confirms, and the case ends as a false alarm.
# Otherwise one reading at the worst moment would drain a healthy node.

nodes 3
bmc
monitor bmc
vm 101 on pve1
at 0s hardware pve1 controller RAID good
at 5m hardware pve1 controller RAID critical
at 390s hardware pve1 controller RAID good
until 15m
expect cases 1
expect never did anything
