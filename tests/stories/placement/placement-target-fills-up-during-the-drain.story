# After the plan is approved, the OSDs of the planned target take most of its memory.
# The check before each move reads the node's real use, and the guests that have not left go to the other target.
# No node runs out of memory.

nodes 3
soak 1m
canary
vm 101 on pve1 gib 4
vm 102 on pve1 gib 40
vm 103 on pve1 gib 40
give 102 use 40
give 103 use 40
at 1m ask drain pve1 yes
after draining 1s node pve3 uses 110
after handed-over 1m ask done
until closed
expect never migrate any to pve3
expect journal handed-over
