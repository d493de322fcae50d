# Two guests are destroyed and restored, one is renamed, and two have notes without a name.
# Their older backups are still their own.
# All cards are green.

nodes 3
channels pager ops
recovery rate pbs 100
notes-template {{cluster}}/{{node}}
vm 101 on pve2 disk 8
ct 102 on pve2 disk 8
vm 103 on pve2 disk 8
backed-up 103 7h notes vm103
vm 104 on pve2 disk 8
backed-up 104 7h notes lab/pve2
vm 105 on pve2 disk 8
backed-up 105 1h notes "before the upgrade"
at 2m destroyed 101
at 2m destroyed 102
at 2m renamed 103 shop
at 6m restored 101
at 6m restored 102
at 9m recovery cards
at 9m recovery verdict pve2
until 10m
expect never journal red-card
expect says "green 101"
expect says "green 103"
