# HA's migration back to the repaired node is killed, and its lock stays.
# The operators are told, and the guest returns once it is unlocked.
# It would hurt if the case waited for ever and asked for nobody.

nodes 3
channels pager ops
vm 201 on pve2 ha
soak 10s
at 1m ask drain pve2 yes
at 3m spoil-move 201 killed
at 4m ask case 1 done
at 12m unlock 201
until 20m
expect says "tell to ops: the return to pve2 waits: guest 201 is locked" before 12m
expect guest 201 runs on pve2
