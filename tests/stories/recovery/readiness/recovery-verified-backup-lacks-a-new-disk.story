# A guest gets a second disk after its verified backup: its card is yellow, and names the disk as lost.
# Then a backup with both disks is made, which is not verified yet.
# It is preferred, and the card is green.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
backed-up 101 7h gib 8
at 10m changed 101 disk scsi1 added gib 4 on local-lvm
at 1h2m recovery cards
at 1h3m backed-up 101 0s unverified
at 1h17m recovery cards
until 1h18m
expect says "and all of scsi1" before "backed-up 101"
expect says "green 101" after "backed-up 101"
