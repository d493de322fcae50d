# A container is stopped and locked while its migration copies its local disk, and the other guest has already arrived.
# The drain waits for that migration, and calls no operator.
# It would hurt if a drain advised unlocking a guest in the middle of its move.

nodes 3
containers restart
ct 101 on pve2
ct 102 on pve2 disk 8
at 1m ask drain pve2 yes
after handed-over 1m ask done
until closed
expect never waits guest-down
expect never did start
