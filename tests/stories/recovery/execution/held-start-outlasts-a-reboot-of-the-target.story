# The start of a restored guest is held, because its old node answers. Then its target reboots.
# The guest starts only after the old node is confirmed off again.
# It would hurt if "Start at boot" ran it twice.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 60
at 2m cut pve2 silent
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 7m cut pve2 corosync
at 13m dies pve1
at 13m10s boots pve1
at 18m dies pve2
at 19m recovery off pve2 X
until 22m
expect never journal guest-recovered before 19m
expect guest 101 runs on pve1
