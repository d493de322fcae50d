# A VM panics on the node to which it has returned. Then another node is drained, and its guest is to go there.
# That drain waits until an operator lets it go on.
# It would hurt if only the case that moved the VM avoided its node.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2 heartbeat
vm 201 on pve1 heartbeat
vm 301 on pve3 gib 32
at 0s guest 101 after move 2 by 20s panics
at 10s ask drain pve2 yes
after handed-over 1m ask done
at 8m ask drain pve1 yes
at 15m ask retry
until 17m
expect waits guest-silent case=2
expect never migrate 201 to pve2 before 15m
expect guest 201 runs on pve2
