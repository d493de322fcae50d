# Memory is overcommitted, and guest 110 on pve1 uses all of its size. A drain of pve1 waits for its approval.
# pve2 is drained meanwhile, and its guest fits only on pve1.
# Guest 110 is counted there once, so the drain begins.

nodes 3 gib 64
memory-overcommit 3
vm 110 on pve1 gib 30
give 110 use 30
vm 201 on pve2 gib 24
give 201 use 24
node pve3 uses 50
at 10s ask drain pve1
at 1m ask drain pve2 yes
until 10m
expect guest 201 runs on pve1
