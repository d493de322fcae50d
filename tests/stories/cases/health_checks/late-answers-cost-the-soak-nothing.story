# In the soak, single answers of the node, its helper, Ceph and the cluster are late or lost.
# The soak goes on, and ends on time.
# Otherwise one late answer would keep a healthy node empty for another whole soak.

nodes 3
channels pager ops
ceph 2
soak 20m
vm 101 on pve2
at 1m ask drain pve2 yes
after handed-over 1m technician opens pve2
after handed-over 3m technician closes pve2
after handed-over 8m ask done "new fan"
after proving 4m spoil PveNode slow times 1
after proving 6m spoil HelperLinks slow for 30
after proving 9m spoil CephLook unreachable for 80
after proving 13m spoil PveFirst slow for 20
until closed
expect journal proof-begins 1
expect journal proved within 17m of "spoil PveNode"
expect never journal soak-interrupted
expect never paged after "spoil PveNode"
