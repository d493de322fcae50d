# A VM crashes seconds after it has arrived, when the node is already handed over. Another is stopped by its owner.
# The first is reported and started again. The second stays off.
# It would hurt if a guest that its move has killed stayed off unnoticed.

nodes 3
channels pager ops
vm 101 on pve2
vm 102 on pve2
at 10s ask drain pve2 yes
after handed-over 3s guest 101 crashes
after handed-over 5s human stops 102
until 15m
expect paged 1 before 3m
expect guest 101 runs on pve1
expect guest 102 is stopped on pve3
