# One pool has three copies, and another has two and needs one.
# The verdict warns of the pool that would keep only one copy.
# It does not warn of the other pool.

nodes 3
ceph 2
more-pool pair size 2 min 1
vm 101 on pve1
at 1m check pve1
until 2m
expect shown yes
expect warned no-spare-copy pool=pair
expect never warned no-spare-copy pool=rbd
expect warned anything 1
