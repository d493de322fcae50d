# A disk on the node itself and one on another host died weeks ago. Ceph has taken both out and made the copies elsewhere; nobody has purged them.
# The verdict, the second failure, the proof and the way back: all of them warn or stay silent.
# It would hurt if a node with a dying fan had to wait for somebody to purge an old disk, or never came back for its sake.

nodes 5
ceph 2
soak 2m
vm 101 on pve2 ha
at 10s osd 2 fails
at 10s osd 8 fails
at 1h flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect warned osds-dead
expect never waits second-failure
expect journal closed ending=returned
