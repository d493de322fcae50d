# A node's status daemon hangs.
# The rows of its storages expire some seconds before its own.
# That is no outage, and pages no one.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
at 1m service pve2 pvestatd hangs
at 5m50s storage local-lvm dies on pve2
at 12m recovery home pve2
until 13m
expect never paged
expect never journal outage-seen
