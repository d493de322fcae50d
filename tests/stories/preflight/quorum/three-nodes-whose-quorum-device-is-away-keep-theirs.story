# Three nodes have a quorum device, which counts two votes; it is not connected.
# The verdict: its votes are expected, and nobody gives them, so that two nodes of three are no majority.
# It would hurt if the node were switched off: the whole cluster would stand still.

# Tests the check quorum.
nodes 3
soak 1m
qdevice 2
qdevice is away
vm 101 on pve2
at 10s ask drain pve2 yes
after preparing 1m qdevice is back
after handed-over 1m ask done "new firmware"
until closed
expect waits quorum-after
expect never journal drain-begins before "qdevice is back"
expect journal drain-begins
