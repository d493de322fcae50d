# A storage of the freest node is declared lost, its guest is recovered, and another node is drained.
# The guest with a local disk goes elsewhere.
# It would hurt if its only disk were moved to the storage that was given up.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
size pve1 gib 512
budget nodes 3
soak 1m
vm 101 on pve2 disk 8
vm 102 on pve1 disk 8
at 1m recovery begin pve1 local-lvm
at 2m recovery paste 102
at 4m ask abort later
at 5m ask hands-off
at 10m ask drain pve2 yes
until 15m
expect never migrate 101 to pve1
expect journal leaves guest=101
