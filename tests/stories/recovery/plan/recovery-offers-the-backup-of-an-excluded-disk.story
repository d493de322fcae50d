# A VM's only local disk is excluded from backups after a backup that holds it.
# The VM is moved without it. Plan and letter say that a backup has the disk, and the plan offers the restore.
# It would hurt if data were given up that can be restored.

nodes 3
channels pager ops
recovery rate pbs 1000
restore-script
vm 101 on pve2
changed 101 9d ago disk scsi1 added gib 10 on local-lvm
changed 101 disk scsi1 excluded
customer acme owns 101
at 10m dies pve2
at 13m recovery off pve2 X
at 14m recovery progress pve2
at 14m recovery approve pve2
at 18m recovery plan pve2
at 18m customers acme reads
until 19m
expect disk 101 scsi0 is intact
expect says "pitlane recovery choose 101" after 17m
expect says "but a backup has an earlier state of it"
