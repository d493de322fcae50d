# One of HA's guests has its disk on storage that each node has for itself.
# The verdict: the guest moves with its disk, and the plan warns that HA cannot start it elsewhere when its node dies.
# It would hurt if people learned that on the day of the failure.

nodes 3
ceph 2
soak 1m
vm 101 on pve2 ha disk 20
vm 102 on pve2 ha
at 10s ask drain pve2 yes
after handed-over 1m ask done "new firmware"
until closed
expect warned ha-local-disks
expect journal handed-over
