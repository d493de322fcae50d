# A node returns, and its guest does not start.
# The plan does not vouch for its disks, and names the command that leads to a restore.
# It would hurt if marking the guest as failed struck off a backup that was never tried.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8 noboot
at 2m dies pve2
at 4m recovery begin pve2
at 5m boots pve2
at 9m recovery plan pve2
at 10m recovery failed 101
at 11m recovery begin pve2 local-lvm
at 12m recovery plan pve2
until 13m
expect says "Lost: unknown until it runs"
expect says "pitlane recovery begin pve2 --storage local-lvm" before 10m
expect request 2 refused
expect says "restore from pbs" after 11m
