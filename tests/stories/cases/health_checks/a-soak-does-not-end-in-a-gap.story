# The node cannot be read from shortly before the end of its soak until a minute after it.
# The soak ends with the first reading after that, and does not begin again.
# Otherwise guests would return to a node that nobody has just checked.

nodes 3
ceph 2
soak 20m
vm 101 on pve2
at 1m ask drain pve2 yes
after handed-over 1m technician opens pve2
after handed-over 3m technician closes pve2
after handed-over 8m ask done "new fan"
after proving 1170s spoil PveNode slow for 90
until closed
expect journal proof-begins 1
expect never journal proved within 89s of "spoil PveNode"
expect journal proved within 2m of "spoil PveNode"
