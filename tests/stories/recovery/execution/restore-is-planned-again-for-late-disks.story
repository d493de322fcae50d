# After pitlane's last reading, one VM gets two more disks, and another's only disk is replaced. Then their node dies.
# The jobs find the changes, and plan, letter and the list of old volumes follow.
# It would hurt if a disk vanished without a word.

nodes 3
channels pager ops
recovery rate pbs 1000
restore-script
vm 101 on pve2 disk 8
vm 102 on pve2 disk 8
customer acme owns 101 owns 102
at 9m changed 101 disk scsi1 added gib 7 on local-lvm
at 9m changed 101 disk scsi2 added gib 3 on ceph-vm
at 9m changed 102 disk scsi0 replaced gib 9
at 10m dies pve2
at 13m recovery off pve2 X
at 14m recovery progress pve2
at 14m recovery approve pve2
at 18m recovery progress pve2
at 18m recovery approve pve2
at 24m customers acme reads
at 25m boots pve2
at 29m recovery home pve2
until 30m
expect says "Its disk scsi1 (7.0 GiB) is missing"
expect says "Its disk scsi0 (9.0 GiB) is missing"
expect disk 101 scsi2 is intact on ceph-vm
expect volume local-lvm:vm-101-disk-1 is kept
