# Two machines have their disk on shared storage, and only their EFI and TPM volumes on the node that dies.
# Their cards are yellow. Both are offered their whole disk with new volumes; 102 does not boot so, and is restored.
# It would hurt if hours of data were given up without need, or the loss of the TPM's keys were not said.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2
config 101 shared-root
config 101 disk efidisk0 gib 1
config 101 disk tpmstate0 gib 1
vm 102 on pve2
config 102 shared-root
config 102 disk tpmstate0 gib 1
at 1m recovery cards
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery commands pve2
at 6m recovery paste 101
at 6m recovery paste 102
at 8m human stops 102
at 9m recovery failed 102
at 10m recovery commands pve2
until 11m
expect says "yellow 101: use its shared disks"
expect says "the keys in its TPM are lost"
