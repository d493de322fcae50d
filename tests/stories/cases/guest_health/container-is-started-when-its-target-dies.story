# A container is stopped for its move, and its target dies.
# It is started where it is.
# It would hurt if it stayed down while the drain waits.

nodes 3
containers restart
ct 101 on pve2 disk 8
at 5s spoil-move 101 killed
at 10s ask drain pve2 yes
after draining 15s dies pve1
at 4m unlock 101
until 8m
expect guest 101 runs on pve2
expect did start on=101
expect case 1 waits second-failure
