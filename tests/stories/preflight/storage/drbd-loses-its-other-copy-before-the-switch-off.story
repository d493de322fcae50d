# A node with a copy of a DRBD volume is drained. Then the other copy is disconnected, and later the node's helper stops answering.
# The node is not safe to power off in either time, and the lost copy is paged.
# Otherwise the technician would switch off the only current copy.

nodes 3
channels oncall ops
shared linstor kind drbd
vm 101 on pve1
lies 101 on linstor
drbd vm-101-disk-1 on pve1 pve2 tiebreaker pve3
drbd resyncs for 60
at 10s ask drain pve1 yes
at 1m page pve1
at 2m drbd disconnects pve2
at 3m page pve1
at 4m drbd connects pve2
at 6m page pve1
at 7m spoil HelperDrbd unreachable for 120
at 8m page pve1
at 10m page pve1
at 11m technician opens pve1
until 12m
expect shown safe 3
expect shown unsafe within 90s of "drbd disconnects pve2"
expect shown unsafe within 90s of "spoil HelperDrbd"
expect paged about drbd-needs-node
expect never warned anything
