# The backup server needs longer for its list than a turn can wait.
# The cards have its backups: the guest without one is red.
# The verdict uses the same list.

nodes 3
channels pager ops
recovery rate pbs 100
slow-list pbs
vm 101 on pve2 disk 8
no-backup 101
vm 102 on pve2 disk 8
at 1m recovery cards
at 2m recovery verdict pve2
until 3m
expect journal red-card guests=101
expect never journal red-card guests=102
