# The only metadata server of a filesystem is on the node; later another one stands by elsewhere.
# The check of metadata servers: no while the filesystem would stop, yes once somebody else can take over.
# It would hurt if every client of the filesystem hung for the time of the work.

# Tests the check mds.
nodes 4
ceph 2
mds pve2 serves cephfs
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
at 5m status
at 10m estate mds pve3
until 11m
expect waits no-standby-mds
expect never journal drain-begins before "mds pve3"
expect journal drain-begins
