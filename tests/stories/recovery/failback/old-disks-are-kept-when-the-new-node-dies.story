# The new node of a restored guest dies before the failback.
# The first plan says to keep the old disks, and offers no failback.
# It would hurt if an operator deleted the last copy as a leftover.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
soak 2m
vm 101 on pve2 disk 8
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 10m boots pve2
at 12m ask done "a new board"
at 19m dies pve1
at 22m recovery home pve2
until 23m
expect says "KEEP local-lvm:vm-101-disk-0 on pve2"
expect says "cannot move back: it has failed again on pve1"
