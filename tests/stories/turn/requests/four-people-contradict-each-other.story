# Within five seconds of a drain it is paused, called off, released twice, asked for again, said to be done, and retired.
# The requests: each is answered in its order, what no longer fits is refused with the reason, and the first abort counts.
# It would hurt if one of them undid another by arriving a moment later.

nodes 3
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2 gib 32
at 1m ask drain pve2 yes
after draining 31s ask pause "the shop sells tickets"
after draining 32s ask by ann abort "not today"
after draining 33s ask by bert resume
after draining 33s ask by ann resume
after draining 34s ask by carl drain pve2 yes
after draining 34s ask by carl done "finished"
after draining 35s ask by bert abort "not at all"
after draining 36s ask by carl retire "throw it away"
until closed
expect journal refused 4
expect journal closed ending=aborted
