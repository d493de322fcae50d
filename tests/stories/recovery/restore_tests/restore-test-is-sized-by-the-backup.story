# Since their backups, one guest has lost a disk of 600 GiB, and another has shrunk from 62 to 2 GiB of memory.
# Neither copy would fit, so neither test begins.
# The status says that they have never been tested, and the schedule says why.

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
at 5m restore-tests
at 25m recovery test 101
at 26m recovery test 102
at 27m recovery cards
at 27m restore-tests show
until 28m
expect request 1 refused
expect request 2 refused
expect never journal restore-tried guest=101
expect never journal restore-tried guest=102
expect says "has never run to a result"
expect says "the copy needs 608"
