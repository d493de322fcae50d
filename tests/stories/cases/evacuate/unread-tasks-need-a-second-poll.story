# The cluster's tasks cannot be read while a node is drained.
# Two polls take the place of that evidence.
# It would hurt if an unread list counted as an empty one, or stopped the drain.

nodes 3
vm 101 on pve2
at 0s spoil PveTasks unreachable for 600
at 10s ask drain pve2 yes
after handed-over 30s page pve2
until 3m
expect never journal handed-over within 11s of journal arrived
expect journal handed-over before 1m
expect shown safe
