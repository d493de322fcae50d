# The start of a restored guest is held, because its old node answers.
# The plan gives the command that switches "Start at boot" off.
# It would hurt if a reboot of the target started a second instance without warning.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 60
at 2m cut pve2 silent
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 7m cut pve2 corosync
at 13m recovery plan pve2
until 14m
expect says "qm set 101 --onboot 0 on pve1"
expect says "qm set 101 --onboot 1"
