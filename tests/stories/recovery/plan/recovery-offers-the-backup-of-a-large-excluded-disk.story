# A large disk is excluded from backups, so the earlier backup seems too large for the guest.
# pitlane reads that backup, and the plan offers it.
# It would hurt if the only copy of the disk went unmentioned.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
changed 101 9d ago disk scsi1 added gib 50 on local-lvm
changed 101 6h ago disk scsi1 excluded
backup 101 on pbs aged 9h
backup 101 on pbs aged 5h
at 10m dies pve2
at 13m recovery off pve2 X
at 14m recovery plan pve2
until 15m
expect says "without scsi1, which is excluded from backups"
expect says "has scsi1: pitlane recovery choose 101"
