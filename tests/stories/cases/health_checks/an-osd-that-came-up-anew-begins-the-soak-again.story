# An OSD of the repaired node goes down and comes up between two readings of Ceph, and later one of another node.
# The soak begins again for the node's own OSD, and nobody is called.
# Otherwise a bad card in Ceph's network would pass as verified.

nodes 3
channels pager ops
ceph 2
soak 20m
vm 101 on pve2
at 1m ask drain pve2 yes
after handed-over 1m technician opens pve2
after handed-over 3m technician closes pve2
after handed-over 8m ask done "new fan"
after proving 5m osd 2 comes up anew
after proving 15m osd 0 comes up anew
until closed
expect journal proof-begins 2
expect says "OSD 2 went down and came up again"
expect never journal proof-broken
expect never paged after "osd 2 comes"
