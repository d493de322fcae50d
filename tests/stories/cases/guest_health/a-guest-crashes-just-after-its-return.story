# The first VM that returns crashes seconds later. Another is stopped by its owner once it is home.
# The first is reported and started again, and no further guest is sent until a retry. The second stays off.
# It would hurt if a broken node killed one guest after the other, and the case closed as fine.

nodes 3
soak 1m
channels pager ops
vm 101 on pve2 gib 8
vm 102 on pve2 gib 8
vm 103 on pve2 gib 8
vm 104 on pve2 gib 8
vm 105 on pve2 gib 8
vm 106 on pve2 gib 8
at 10s ask drain pve2 yes
after handed-over 1m ask done
at 185s guest 101 crashes
at 4m human stops 102
at 8m ask retry
until closed
expect paged about arrival-failed-101
expect says "guest 101 stopped running on pve2 soon after its move"
expect never migrate 105 to pve2 before 8m
expect guest 101 runs on pve2
expect guest 102 is stopped on pve2
expect guest 106 runs on pve2
