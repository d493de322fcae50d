# Backups under these IDs are older than the guest, or have another name or size.
# One sign makes a card yellow, and a backup that fits comes first; an older or doubly unlike one is never used.
# The verdict judges them in the same way.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
made 101 1h
backed-up 101 9h notes payroll gib 500
vm 102 on pve2 disk 8
made 102 6h
backed-up 102 9h
backed-up 102 2h unverified
vm 103 on pve2 disk 8
backed-up 103 16h notes vm103
backed-up 103 14h notes wiki
backed-up 103 13h notes wiki
backed-up 103 12h notes wiki
vm 104 on pve2 disk 8
backed-up 104 5h notes wiki
vm 105 on pve2 disk 8
backed-up 105 5h gib 100
ct 106 on pve2 disk 8
backed-up 106 5h notes wiki gib 100
at 1m recovery cards
at 1m recovery plan pve2
at 1m recovery verdict pve2
until 2m
expect journal red-card guests=101
expect journal red-card guests=106
expect says "yellow 104"
