# The backup server is a guest on a local disk of the same node, found by its name.
# The cards are red beforehand.
# The plan says that there is no way, and the guests can be skipped.

nodes 3
channels pager ops
recovery rate pbs 100
store pbs kind pbs server vm105.example.org
vm 101 on pve2 disk 8
vm 105 on pve2 disk 100
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery plan pve2
at 7m recovery skip 101
at 7m recovery skip 105
until 8m
expect journal red-card guests=101 before "dies pve2"
expect journal outage-over after "recovery skip"
