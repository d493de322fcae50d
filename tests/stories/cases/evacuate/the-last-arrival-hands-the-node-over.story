# The last guest leaves a node while a large VM migrates between two others.
# The cluster's tasks show that nothing is on its way to the node, so one observation is enough.
# It would hurt if every drain waited for a timer, or for migrations that do not concern it.

nodes 4
vm 101 on pve2
vm 105 on pve3 gib 32
at 10s ask drain pve2 yes
after draining 3s human moves 105 to pve4
after handed-over 15s page pve2
until 3m
expect journal handed-over within 2s of journal arrived
expect shown safe
