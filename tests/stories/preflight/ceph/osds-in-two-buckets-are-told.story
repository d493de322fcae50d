# An administrator has put the fast disk of pve2 into a CRUSH host of its own.
# The verdict: it names both, and the command that puts them together.
# It would hurt if noout were held on one of them only: Ceph would copy the other's data as soon as the node is off.

nodes 4
ceph 2
bucket pve2-ssd holds osd 3
vm 101 on pve2 ha
at 1m flaps pve2 FAN3 times 3 every 60
until 5m
expect case 1 waits host-split
expect never did anything
