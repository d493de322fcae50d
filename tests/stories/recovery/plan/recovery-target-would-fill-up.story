# Two guests have small archives and large disks; only one fits anywhere.
# A third finds no node with enough memory.
# The cards say so beforehand.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 2500
vm 102 on pve2 disk 26000
vm 103 on pve2 gib 100
vm 104 on pve1 gib 60
vm 105 on pve3 gib 60
at 1m recovery plan pve2
until 2m
expect journal red-card guests=102
expect journal red-card guests=103
