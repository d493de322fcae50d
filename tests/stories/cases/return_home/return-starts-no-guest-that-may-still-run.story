# A drained guest is recovered from a node that was only cut off, and arrives home stopped.
# The return does not start it.
# It would hurt if two processes wrote to its disks again.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
size pve1 gib 512
soak 1m
size pve3 gib 400
vm 101 on pve2
at 10s ask drain pve2 yes
at 3m cut pve1 silent
at 6m recovery off pve1 X
at 7m recovery approve pve1
at 10m uncut pve1
at 12m spoil-move 101 stopped-at-target
at 13m ask case 1 done
until 20m
expect never did start after 12m
expect case 1 waits node-never-off
