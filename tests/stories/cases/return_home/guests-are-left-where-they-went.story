# A person returns the node and leaves the guests. One was shut down, and HA brings one back by itself.
# The return, in which pitlane migrates nothing, also not two guests that HA keeps together.
# It would hurt if a container restarted for a move that nobody wants, or the stopped guest were forgotten.

nodes 3
ceph 2
soak 10s
containers restart
vm 101 on pve2
ct 102 on pve2
vm 103 on pve2 ha
vm 104 on pve2 noboot
vm 105 on pve2 ha
vm 106 on pve2 ha
together pair 105 106
at 1m ask drain pve2 yes shut-down 104
after handed-over 1m ask done leave-guests
until closed
expect journal left-there 4
expect guest 101 runs on pve1
expect guest 102 runs on pve1
expect guest 105 runs on pve1
expect guest 106 runs on pve1
expect guest 103 runs on pve2
expect guest 104 runs on pve2
