# ZFS's cache holds 60 GiB of each node, and Proxmox lists it as used. The operator has declared 50 GiB of it reclaimable.
# A guest of 40 GiB leaves for a node that lists 6 GiB as free.
# It comes back, and no node runs out of memory.

nodes 3
soak 1m
reclaimable-memory 50
node pve2 caches 60
node pve3 caches 60
vm 101 on pve1 gib 40
vm 102 on pve2 gib 60
vm 103 on pve3 gib 60
give 102 use 60
give 103 use 60
at 1m ask drain pve1 yes
after handed-over 1m ask done
until closed
expect journal handed-over
expect guests as before
