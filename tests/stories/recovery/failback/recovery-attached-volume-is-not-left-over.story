# The operator gives the restored, running guest its newer shared disk back.
# Three minutes later it has left the list.
# It would hurt if a disk in use were offered for deletion.

nodes 3
channels pager ops
recovery rate pbs 1000
restore-script
vm 101 on pve2 disk 8
changed 101 9d ago disk scsi1 added gib 5 on ceph-vm
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 10m boots pve2
at 15m recovery home pve2
at 16m changed 101 disk scsi1 set to ceph-vm:vm-101-disk-0
at 19m recovery home pve2
until 20m
expect says "with data that is newer than the backup"
expect says "Left over of 101 (vm101): local-lvm:vm-101-disk-0 (8.0 GiB) on pve2; the files"
