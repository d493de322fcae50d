# Four nodes have a quorum device with one vote; it is not connected.
# The verdict: three votes of five are a majority, so the node may leave, and the device is told.
# It would hurt if nobody heard that one more loss takes the quorum.

nodes 4
soak 1m
qdevice 1
qdevice is away
vm 101 on pve2
at 10s ask drain pve2 yes
after handed-over 1m ask done "new firmware"
until closed
expect warned qdevice-away
expect journal handed-over
expect warned no-spare-quorum
