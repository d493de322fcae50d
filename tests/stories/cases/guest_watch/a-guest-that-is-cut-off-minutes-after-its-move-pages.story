# Two minutes after its move, a busy VM gets no more answers, and keeps asking. Then another node is drained.
# It pages, and that drain sends no guest to its node until an operator lets it go on.
# It would hurt if only the first seconds after a move counted.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2 busy
vm 201 on pve1
vm 301 on pve3 gib 32
at 0s guest 101 after move 2 by 2m traffic is cut off
at 10s ask drain pve2 yes
after handed-over 1m ask done
at 9m ask drain pve1 yes
at 15m ask retry
until 17m
expect paged about after-move-101 before 8m
expect waits guest-cut-off case=2
expect never migrate 201 to pve2 before 15m
expect guest 201 runs on pve2
