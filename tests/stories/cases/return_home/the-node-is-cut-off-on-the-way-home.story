# noout and HA maintenance are about to be given back: the node loses its network for six minutes.
# Giving back: it waits for the node and ends maintenance once, when it is there again.
# It would hurt if guests were sent to a node that nobody can reach.

nodes 4
ceph 2
soak 1s
containers restart
vm 101 on pve2 ha
vm 102 on pve2 gib 8
ct 103 on pve2
vm 104 on pve2 disk 20
stopped 105 on pve2
vm 107 on pve3 ha
vm 108 on pve1 gib 16
at 50s ask drain pve2 yes
at 55s flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
after giving-back 8s cut pve2
after giving-back 7m uncut pve2
until closed
expect never migrate any to pve2 before "uncut pve2"
expect migrate any to pve2
expect did maintenance_off 1
