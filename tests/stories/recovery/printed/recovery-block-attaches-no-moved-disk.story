# A shared disk that is in no backup is moved to local storage just before its node dies, so the plan still names the source.
# The pasted block stops before it attaches that volume.
# Otherwise the guest could start with outdated data.

nodes 3
channels pager ops
recovery rate pbs 200
vm 101 on pve2 disk 8
changed 101 9d ago disk scsi1 added gib 8 on ceph-vm
changed 101 9d ago disk scsi1 excluded
at 5m changed 101 disk scsi1 moved to local-lvm
at 5m dies pve2
at 9m recovery off pve2 X
at 11m recovery paste 101
until 12m
expect says "STOPPED at: grep -m1 ^scsi1:"
