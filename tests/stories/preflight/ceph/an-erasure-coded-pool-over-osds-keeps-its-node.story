# An erasure-coded pool (4+2) is spread over OSDs, not over hosts, so a host may hold several shards of one group.
# The count of shards: the worst case of the rule counts, and it leaves fewer than the pool needs.
# It would hurt if "one shard a host" were taken for granted.

# Tests the check redundancy.
nodes 3
ceph 2
ec-pool cold data 4 size 6 min 5 over osd
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
at 5m status
until 10m
expect case 1 waits too-few-copies
expect never did anything
