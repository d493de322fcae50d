# An HA guest is restored from its backup and deleted, and a new guest gets its ID.
# The plan says to keep the old disk, and has no command for HA.
# It would hurt if the last copy were listed as left over, or if HA started the new guest.

nodes 3
recovery rate pbs 100
vm 101 on pve2 ha disk 8
at 2m dies pve2
at 8m recovery paste 101
at 10m recovery paste 101 takes 2m
at 14m recovery home pve2
at 15m replaced 101 by stranger
at 19m recovery home pve2
until 20m
expect says "KEEP local-lvm:vm-101-disk-0 on pve2 until you have checked the data"
expect never says "Left over of 101" after 15m
expect never says "Return these guests to HA" after 15m
