# Three nodes are 75 % busy, so two cannot do the work of three.
# The verdict gives the load in one warning, and the drain goes on.
# It would hurt if all guests slowed down unannounced, or a busy cluster could not be repaired.

nodes 3
vm 101 on pve1 cpus 8
vm 102 on pve1 cpus 8
vm 201 on pve2 cpus 16
vm 301 on pve3 cpus 16
give 101 load 75
give 102 load 75
give 201 load 75
give 301 load 75
at 1m check pve1
at 2m ask drain pve1 yes
until 5m
expect warned targets-overloaded 1
expect did migrate 2
