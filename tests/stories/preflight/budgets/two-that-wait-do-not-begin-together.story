# Two nodes wait for a third that is out. When it is back, one of them begins, and the other goes on waiting.
# The budget inside one turn, where the readings do not know yet of the drain that has just begun.
# It would hurt if both left at once: each is safe without the other's node, not without both.

nodes 5
budget drains 9
soak 1m
vm 101 on pve2
vm 102 on pve3
vm 103 on pve4
at 10s ask drain pve2 yes
after handed-over 1m ask drain pve3 yes
after handed-over 2m ask drain pve4 yes
after handed-over 10m ask case 1 done
until 30m
expect case 2 is handed-over
expect case 3 waits nodes-out
