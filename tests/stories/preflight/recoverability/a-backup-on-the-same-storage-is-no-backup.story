# A guest's only backup lies on the Ceph that also holds its disks, another's on the node itself, a third has none, a fourth one is five days old.
# The recoverability cards: what would be lost with the guest counts for nothing, and that is said before the drain, guest by guest.
# It would hurt if somebody found out on the day the controller dies that the backup died with it.

# Tests the check recoverability.
nodes 4
ceph 2
mode approve
store fs kind cephfs
store local kind dir own
vm 101 on pve2
vm 102 on pve2
vm 103 on pve2
vm 104 on pve2
vm 105 on pve2
backup 101 on fs aged 7h
backup 102 on local aged 7h
no-backup 103
backup 104 on pbs aged 5d
restore-rate mib 100
at 1m flaps pve2 FAN3 times 3 every 60
at 6m cards pve2
at 6m verdict pve2
until 10m
expect warned no-good-backup
expect never did anything
