# A pool has two copies and needs both: whatever host leaves, some of its data stands still.
# The joint ok-to-stop and the count of copies: both say no, with the pool and the numbers.
# It would hurt if guests hung for the time of the work, and a disk that died then took the last copy.

# Tests the check ok-to-stop.
nodes 4
ceph 2
pool rbd size 2 min 2
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
at 5m status
until 10m
expect case 1 waits too-few-copies
expect never did anything
