# A filesystem has ranks on pve1 and pve2, and its only standby follows the one on pve1.
# The check of metadata servers: yes for pve1, no for pve2.
# It would hurt if the rank of pve2 stayed down, and its clients hung for the time of the work.

# Tests the check mds.
nodes 4
ceph 2
mds pve1 serves cephfs
mds pve2 serves cephfs
standby pve3 follows pve1
vm 101 on pve2
at 1m check pve1
at 2m flaps pve2 FAN3 times 3 every 60
until 6m
expect shown yes
expect case 1 waits no-standby-mds
expect never journal drain-begins
