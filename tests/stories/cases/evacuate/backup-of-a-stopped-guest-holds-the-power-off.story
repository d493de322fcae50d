# A stopped guest stays on the node, and its backup starts during the drain.
# The drain: the node is not handed over while a backup runs on it.
# It would hurt if the technician or a rolling update's reboot broke the backup off.

nodes 3
ceph 2
soak 5m
vm 101 on pve2 gib 48
stopped 102 on pve2 noboot
give 102 cicustom on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after draining 12s backup 102 600
after handed-over 7m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect waits backup-running
expect never journal handed-over before 11m
expect journal handed-over
