# Just before the failure, 101 gets a disk and 102 gives up a shared one. Both blocks stop before the restore.
# The operator passes on what they print, and the new plans follow the real disks.
# It would hurt if a disk vanished without a word, or an outdated one were attached.

nodes 3
channels pager ops
recovery rate pbs 1000
vm 101 on pve2 disk 8
vm 102 on pve2 disk 8
customer acme owns 101
changed 102 disk scsi1 added gib 5 on ceph-vm
at 9m changed 101 disk scsi1 added gib 7 on local-lvm
at 9m changed 102 disk scsi1 removed
at 10m dies pve2
at 13m recovery off pve2 X
at 13m recovery begin pve2
at 14m recovery paste 101 takes 1m
at 14m recovery paste 102 takes 1m
at 16m recovery failed 101 "disks[scsi0: local-lvm:vm-101-disk-0,size=8G|scsi1: local-lvm:vm-101-disk-1,size=7G]"
at 16m recovery failed 102 "disks[scsi0: local-lvm:vm-102-disk-0,size=8G]"
at 18m recovery paste 101 takes 1m
at 18m recovery paste 102 takes 1m
at 24m customers acme reads
at 25m boots pve2
at 29m recovery home pve2
until 30m
expect says "grep -m1 ^scsi1:"
expect says "Its disk scsi1 (7.0 GiB) is missing"
expect disk 102 scsi0 is restored
expect volume local-lvm:vm-101-disk-1 is kept
