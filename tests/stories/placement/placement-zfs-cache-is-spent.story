# The operator has declared 50 GiB of ZFS's cache reclaimable, but the other nodes are so full that their caches are gone.
# A guest of 40 GiB would fit on them by its size.
# The drain does not begin, and no node runs out of memory.

nodes 3
reclaimable-memory 50
node pve2 uses 68
node pve3 uses 68
node pve2 caches 60
node pve3 caches 60
vm 101 on pve1 gib 40
vm 102 on pve2 gib 60
vm 103 on pve3 gib 60
give 102 use 60
give 103 use 60
at 1m ask drain pve1 yes
until 5m
expect guest 101 runs on pve1
