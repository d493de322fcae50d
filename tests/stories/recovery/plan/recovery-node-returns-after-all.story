# All guests were moved or restored, and the node returns.
# It starts none of them.
# The way home lists what is left over, and ends when a person closes it.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2
ct 102 on pve2 disk 8
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery paste 101
at 6m recovery paste 102 takes 2m
at 10m recovery home pve2
at 11m boots pve2
at 14m recovery home pve2
at 15m recovery close pve2
at 17m recovery home pve2
until 18m
expect guest 101 runs on pve1
expect guest 102 runs on pve3
expect journal outage-closed
