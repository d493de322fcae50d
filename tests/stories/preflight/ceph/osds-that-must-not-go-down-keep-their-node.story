# A flapping network once made somebody set nodown for one host, and it is still set.
# The verdict: without being marked down its OSDs would keep everybody waiting for their data.
# It would hurt if the node were switched off, and guests on every node stood still.

nodes 3
ceph 2
vm 101 on pve2
at 10s human marks pve2 with nodown
at 1m flaps pve2 FAN3 times 3 every 60
at 2m status
until 3m
expect case 1 waits osds-pinned
expect never did anything
