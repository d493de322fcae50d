# A guest is restored without a disk, and its new node dies before its configuration is read.
# The second plan does not expect that disk.
# It would hurt if every attempt failed its check of the configuration.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
size pve1 gib 512
vm 101 on pve2 disk 8
config 101 disk scsi1 gib 100 no-backup
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 7m5s dies pve1
at 10m recovery off pve1 X
at 11m recovery approve pve1
until 16m
expect never journal recovery-execution kind=failed after 10m
expect guest 101 runs on pve3
