# The cluster's own network is cut for 40 s while two guests move: both stand still, their migrations broken off at the last moment.
# The watch on guests: a person is called within a minute with the command for each; unlocked, they are woken and move on.
# It would hurt if they stood still until somebody's customer called.

nodes 3
ceph 2
channels oncall ops
vm 101 on pve2
vm 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after draining 5s cut pve1 corosync
after draining 5s cut pve2 corosync
after draining 5s cut pve3 corosync
after draining 45s uncut pve1
after draining 45s uncut pve2
after draining 45s uncut pve3
after draining 4m status
after draining 5m unlock 101
after draining 5m unlock 102
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect paged about frozen within 1m of "cut pve1"
expect journal woken 2 after "unlock 101"
