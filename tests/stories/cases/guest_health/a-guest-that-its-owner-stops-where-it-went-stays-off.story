# One guest has left, another is still on its way; the owner of the first one shuts it down.
# The drain: it is not started again.
# It would hurt if its owner and pitlane took turns.

nodes 3
ceph 2
vm 101 on pve2
vm 102 on pve2 gib 100
at 10s ask drain pve2 yes
after draining 30s human stops 101
until 8m
expect never did start
expect guest 101 is stopped on pve3
