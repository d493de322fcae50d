# A guest is restored without a local disk, and later restored again on its first node. Its configuration cannot be read meanwhile.
# The first plan still says to keep that disk.
# It would hurt if the configuration from before the failure made the only copy look attached.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
soak 2m
vm 101 on pve2 disk 8
config 101 disk scsi1 gib 50 no-backup
at 2m dies pve2
at 6m spoil PveGuest refused for 1800
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 10m boots pve2
at 12m ask done "a new board"
at 19m dies pve1
at 22m recovery off pve1 X
at 23m recovery approve pve1
at 30m recovery home pve2
until 31m
expect says "KEEP local-lvm:vm-101-disk-1" after "dies pve1"
