# A drained guest is restored, and its start is held because the failed node answers.
# The return leaves it where it is.
# It would hurt if the recovery's next job no longer found the guest.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
size pve1 gib 512
soak 1m
size pve3 gib 400
vm 101 on pve2 disk 8
at 10s ask drain pve2 yes
at 3m cut pve1 silent
at 6m recovery off pve1 X
at 7m recovery approve pve1
at 7m20s cut pve1 corosync
at 10m ask case 1 done
until 16m
expect journal proved
expect never migrate 101 to pve2
