# An operator pastes a block that was copied before pitlane knew of a newer backup with a second disk.
# Plan, report and letter name the missing disk, and do not claim the age of the newer backup.
# It would hurt if the owner were told that almost nothing is lost.

nodes 3
channels pager ops
recovery rate pbs 200
vm 101 on pve2 disk 8
customer acme owns 101
backed-up 101 23h
changed 101 2h ago disk scsi1 added gib 70 on local-lvm
at 2m dies pve2
at 6m recovery begin pve2
at 6m recovery off pve2 X
at 8m recovery copy 101
at 9m backed-up 101 20m
at 29m recovery plan pve2
at 30m recovery paste 101
at 35m recovery plan pve2
at 35m recovery home pve2
at 35m recovery report
at 35m customers acme reads
until 36m
expect says "Lost: unknown, and all of scsi1" after 34m
expect says "lost: unknown; came back without scsi1"
expect says "Recent data may be missing" after 34m
