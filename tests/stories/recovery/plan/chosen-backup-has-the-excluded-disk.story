# A local disk is excluded from backups after a backup that holds it, and the node dies.
# The plan would start the guest without that disk. An operator chooses the backup instead.
# The guest comes back with the disk.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2
changed 101 9d ago disk scsi1 added gib 8 on local-lvm
backup 101 on pbs aged 5h
changed 101 disk scsi1 excluded
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery plan pve2
at 7m recovery choose 101 pbs:backup/vm/101/2026-03-02T03:00:00Z
at 8m recovery approve pve2
until 16m
expect says "use its shared disks" before 7m
expect disk 101 scsi1 is restored
