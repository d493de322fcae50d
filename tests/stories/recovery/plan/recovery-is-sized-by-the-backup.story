# Since their backups, one guest has lost a disk of 600 GiB, and another has shrunk from 62 to 2 GiB of memory.
# The first is restored to the only storage that holds its backup.
# No node has the memory for the second, so it is left to a person.

nodes 3 gib 64
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
vm 102 on pve2 disk 8 gib 2
vm 103 on pve1 gib 16
vm 104 on pve3 gib 16
changed 101 9d ago disk scsi1 added gib 600 on ceph-vm
changed 101 disk scsi1 removed
changed 102 9d ago memory 62
changed 102 memory 2
restore rate pbs 2000
at 6m dies pve2
at 9m recovery off pve2 X
at 10m recovery approve pve2
at 11m recovery plan pve2
until 25m
expect says "qm set 102 --memory 2048"
expect disk 101 scsi0 is restored on ceph-vm
expect journal guest-recovered guest=101
expect journal recovery-execution kind=begun 1
