# Four nodes report a failing fan within a minute: the room is hot, or the rule is wrong.
# The budget of alarming nodes, three by default.
# It would hurt if nodes were emptied one after the other for a fault that is not theirs.

# Tests the check budgets.
nodes 7
vm 101 on pve2
vm 102 on pve3
at 1m alarm pve2 FAN1
at 1m alarm pve3 FAN1
at 1m alarm pve4 FAN1
at 1m alarm pve5 FAN1
until 30m
expect case 1 waits many-alarm
expect never did anything
