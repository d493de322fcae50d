# Two migrations to the only target of the plan fail.
# A new plan names another node.
# It would hurt if the drain kept trying while that node has room.

nodes 3
soak 2m
vm 101 on pve1
vm 301 on pve3 gib 16
at 30s spoil-move 101 aborted
at 31s spoil-move 101 aborted
at 1m ask drain pve1 yes
after handed-over 2m ask done
until closed
expect migrate 101 to pve2 2
expect migrate 101 to pve3 1 after journal outgrown
