# The move of a container fails within seconds and leaves it stopped.
# It is started where it is.
# It would hurt if it stayed down while the drain waits.

nodes 3
containers restart
ct 101 on pve2
at 5s spoil-move 101 killed
at 10s ask drain pve2 yes
at 3m unlock 101
until 8m
expect did start on=101 within 30s of "unlock 101"
expect journal drain-begins 1
