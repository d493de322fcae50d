# The owner rolls a VM back two minutes after its move, which leaves it off.
# Nobody is paged, and it returns stopped.
# It would hurt if the watch took that for the owner's doing, and the case started the VM all the same.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2
vm 102 on pve2
at 10s ask drain pve2 yes
after handed-over 2m guest 101 is rolled back
after handed-over 4m ask done
until closed
expect never paged
expect never did start
expect says "Guest 101 (vm101) was stopped on pve1 by somebody else"
expect guest 101 is stopped on pve2
expect guest 102 runs on pve2
