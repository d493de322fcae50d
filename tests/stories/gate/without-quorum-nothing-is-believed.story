# Two of three nodes are cut off: the third answers every question, with old data.
# The look: what a member without quorum says is not believed, so no case moves.
# It would hurt if old data were acted upon.

nodes 3
ceph 2
vm 101 on pve2 ha
vm 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after draining 5s cut pve1
after draining 5s cut pve3
after draining 45s uncut pve1
after draining 45s uncut pve3
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect never did anything after "cut pve1" before "uncut pve1"
expect waits no-quorum
