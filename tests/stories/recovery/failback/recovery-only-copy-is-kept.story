# A machine is restored without a disk that is in no backup, without its snapshot and without an unused volume.
# The plan says what the restore loses. The way home names the only copy apart from the left-overs, and attaches it again.
# It would hurt if that disk were deleted with the outdated ones.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8 snapshot before-upgrade
config 101 disk scsi1 gib 100 no-backup
config 101 unused
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery commands pve2
at 6m recovery paste 101 takes 1m
at 9m boots pve2
at 12m recovery home pve2
at 13m recovery go-home 101
at 20m recovery go-home 101
until 21m
expect says "KEEP local-lvm:vm-101-disk-1"
expect says "ran up to: qm set 101 --scsi1"
