# The node's helper cannot be asked about DRBD, from before the drain until its end.
# pitlane warns, and after a person's yes it drains the node and calls it safe to power off.
# Otherwise a node with a broken helper could never be repaired.

nodes 3
channels oncall ops
shared linstor kind drbd
vm 101 on pve1
lies 101 on linstor
drbd vm-101-disk-1 on pve1 pve2 tiebreaker pve3
at 1s spoil HelperDrbd unreachable for 600
at 10s ask drain pve1 yes
after handed-over 1m page pve1
until 5m
expect warned storage-copies-unknown
expect shown safe
