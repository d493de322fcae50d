# A machine with a large disk is replicated to pve3, whose storage has no room for a second copy.
# The plan: it goes to its replica and nowhere else, within seconds, and home the same way.
# It would hurt if it were sent where Proxmox refuses it, or if the node counted as too full.

nodes 4
soak 30m
vm 101 on pve2 disk 600
vm 102 on pve2
replicates 101 to pve3 behind 5m
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect migrate 101 to pve3
expect never migrate 101 to pve1
