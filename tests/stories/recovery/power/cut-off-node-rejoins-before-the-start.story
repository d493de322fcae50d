# A node rejoins without a reboot, and its restored guest was never started.
# The guest gets its file back, and nobody is asked for a reboot.
# It would hurt if an operator ended the guest's only instance.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 60
at 2m cut pve2 silent
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 7m cut pve2 corosync
at 13m uncut pve2
until 17m
expect never journal rejoined-without-reboot
expect guest 101 runs on pve2
