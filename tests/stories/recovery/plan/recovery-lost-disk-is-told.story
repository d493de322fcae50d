# One guest has a disk in no backup, one a disk in no replica, and one a disk that is newer than its backup.
# The plan, the first and the last letter, and the report name each disk.
# They also say that a restore undoes later changes to the settings.

nodes 3
channels pager ops
recovery rate pbs 100
ct 101 on pve2 disk 8
disk 101 gib 100
vm 102 on pve2 disk 8
disk 102 gib 20 unreplicated
replica 102 on pve3
no-backup 102
vm 103 on pve2 disk 8
customer acme owns 101 owns 102 owns 103
at 10m changed 103 disk scsi1 added gib 4 on local-lvm
at 1h1m recovery cards
at 1h2m dies pve2
at 1h5m recovery off pve2 X
at 1h5m recovery begin pve2
at 1h6m recovery plan pve2
at 1h6m customers acme reads
at 1h7m recovery paste 101
at 1h7m recovery paste 102
at 1h7m recovery paste 103
at 1h10m customers acme reads
at 1h10m recovery report
until 1h11m
expect says "Its disk mp10 (100.0 GiB) is missing" 2
expect says "Its disk scsi1 (4.0 GiB) is missing" 2
expect disk 103 scsi0 is restored
expect disk 103 scsi1 is absent
