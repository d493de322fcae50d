# A machine made from a cloud image has its generated drive on storage of its own node.
# The plan: the drive is copied along by itself, and the machine moves live.
# It would hurt if it held up the drain, or if a policy shut customers down for it.

nodes 3
vm 101 on pve2 cloudinit
vm 102 on pve2 cloudinit disk 4
immovable shut-down
at 1m flaps pve2 FAN3 times 3 every 60
until 4m
expect journal leaves guest=101 how=live
expect never did shutdown
expect journal handed-over
