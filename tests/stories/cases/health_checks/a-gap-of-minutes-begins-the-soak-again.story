# The node cannot be read for five minutes of its soak.
# The soak begins again, and the journal says why.
# Otherwise time in which nothing was checked would count as good.

nodes 3
ceph 2
soak 20m
vm 101 on pve2
at 1m ask drain pve2 yes
after handed-over 1m technician opens pve2
after handed-over 3m technician closes pve2
after handed-over 8m ask done "new fan"
after proving 5m spoil PveNode slow for 300
until closed
expect journal proof-begins 2
expect journal soak-interrupted 1
expect says "pve2 has not been checked for minutes"
expect never journal proved within 24m of "spoil PveNode"
