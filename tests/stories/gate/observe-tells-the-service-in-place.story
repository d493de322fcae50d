# Mode observe, and a disk fails.
# The journal: what would be done.
# It would hurt if anything were held or written to anybody.

nodes 3
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
stopped 103 on pve2
mode observe
at 1m alarm pve2 disk:sdb
until 30m
expect journal would-serve
expect never did anything
