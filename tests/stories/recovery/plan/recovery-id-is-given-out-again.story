# A machine, a clone and a container take the IDs of destroyed guests, two of them with the old name; one while pitlane is off.
# Three never get their predecessor's backup. The container with the old name may only have a new MAC address, so an operator may choose its backup.
# Their own first backups count.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
vm 102 on pve2 disk 8
ct 103 on pve2 disk 8
ct 104 on pve2 disk 8
backed-up 101 7h
backed-up 102 7h notes vm102
backed-up 103 7h
backed-up 104 7h notes ct104
at 2m replaced 101 by shop
at 2m replaced 102 by vm102 clone
at 2m destroyed 103
at 5m replaced 103 by mail
at 7m pitlane dies for 600
at 8m replaced 104 by ct104
at 20m recovery cards
at 20m recovery plan pve2
at 20m recovery verdict pve2
at 21m backed-up 102 0s notes vm102
at 21m backed-up 104 0s
at 37m recovery cards
until 38m
expect says "101: cannot be recovered"
expect says "102: cannot be recovered"
expect says "green 102" after "backed-up 102"
