# One pool has size 2 with min_size 2, one is 2+1 with min_size 3 on three hosts, and one is sound.
# The cards of guests on the first two are red, without a time.
# On the day the plan says what waits for Ceph.

nodes 3
ceph 2
pool rbd size 3 min 2
ec-pool cold data 2 size 3 min 3 over host
recovery rate pbs 100
more-pool pair size 2 min 2
shared archive kind rbd pool cold
shared fast kind rbd pool pair
vm 101 on pve1
vm 102 on pve1
vm 103 on pve2 ha
lies 102 on archive
lies 103 on fast
at 1m recovery cards
at 2m dies pve1
at 4m recovery off pve1 X
at 5m recovery commands pve1
until 6m
expect journal red-card guests=102
expect journal red-card guests=103
expect never journal red-card guests=101
