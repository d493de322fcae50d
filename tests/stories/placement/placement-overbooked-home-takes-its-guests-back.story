# Only the node that leaves is overbooked, in memory and in vCPUs, and no overcommit is configured.
# Its guests fit on the empty nodes, so the verdict is yes.
# It takes all of them back, as it ran them before.

nodes 3 gib 64
soak 1m
node pve1 threads 4
vm 101 on pve1 gib 30 cpus 4
vm 102 on pve1 gib 30 cpus 4
vm 103 on pve1 gib 20 cpus 4
vm 104 on pve1 gib 2 cpus 4
vm 105 on pve1 gib 2 cpus 4
at 1m ask drain pve1 yes
after handed-over 1m ask done
until closed
expect journal handed-over
expect guests as before
