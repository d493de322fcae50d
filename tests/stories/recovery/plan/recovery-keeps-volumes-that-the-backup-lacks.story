# After their backups, a container's mount point is included in backups, and a VM's disk is replaced by a larger one.
# Both count as lost and are marked KEEP. Only the root disks are left over.
# It would hurt if the only copy of a disk were offered for deletion.

nodes 3
channels pager ops
recovery rate pbs 1000
restore-script
ct 101 on pve2 disk 8
vm 102 on pve2 disk 8
changed 101 9d ago disk mp0 added gib 10 on local-lvm
changed 101 disk mp0 included
changed 102 9d ago disk scsi1 added gib 5 on local-lvm
changed 102 disk scsi1 replaced gib 40
customer acme owns 101 owns 102
at 9m recovery cards
at 10m dies pve2
at 13m recovery off pve2 X
at 14m recovery progress pve2
at 14m recovery approve pve2
at 20m customers acme reads
at 21m boots pve2
at 25m recovery home pve2
until 26m
expect says "its backup is older than its disk scsi1"
expect says "Its disk mp0 (10.0 GiB) is missing"
expect says "Its disk scsi1 (40.0 GiB) is missing"
expect volume local-lvm:vm-101-disk-1 is kept
expect volume local-lvm:vm-102-disk-2 is kept
expect volume local-lvm:vm-102-disk-0 is outdated
