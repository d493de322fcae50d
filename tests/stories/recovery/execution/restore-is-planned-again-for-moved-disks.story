# Just before the failure, a shared disk of 101 moves to local storage, and the only disk of 102 to shared storage.
# 101 does not get the outdated source attached, and 102 needs no restore.
# It would hurt if either guest stayed down with a plan that cannot work.

nodes 3
channels pager ops
recovery rate pbs 1000
restore-script
vm 101 on pve2 disk 8
vm 102 on pve2 disk 8
customer acme owns 101
changed 101 disk scsi1 added gib 5 on ceph-vm
at 9m changed 101 disk scsi1 moved to local-lvm
at 9m changed 102 disk scsi0 moved to ceph-vm
at 10m dies pve2
at 13m recovery off pve2 X
at 14m recovery approve pve2
at 18m recovery progress pve2
at 18m recovery approve pve2
at 24m customers acme reads
until 25m
expect says "Its disk scsi1 (5.0 GiB) is missing"
expect disk 102 scsi0 is intact on ceph-vm
