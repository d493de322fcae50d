# A disk is excluded from the newest backup only, and then its node dies.
# The plan says that the disk was left out of that backup.
# It offers the older backup that holds it.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
changed 101 9d ago disk scsi1 added gib 10 on local-lvm
changed 101 6h ago disk scsi1 excluded
changed 101 2h ago disk scsi1 included
backup 101 on pbs aged 9h
backup 101 on pbs aged 5h
at 10m dies pve2
at 13m recovery off pve2 X
at 14m recovery plan pve2
until 15m
expect says "without scsi1, which was left out of the backup"
expect says "has scsi1: pitlane recovery choose 101"
