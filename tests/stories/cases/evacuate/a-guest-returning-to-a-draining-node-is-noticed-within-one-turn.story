# A colleague moves a guest that has just left back onto the draining node.
# The drain: it looks at every guest on every turn, also at those that were gone.
# It would hurt if the guest were counted as away because it once was.

nodes 3
ceph 2
vm 101 on pve2 gib 2
vm 102 on pve2 gib 64 dirty 200
at 1m flaps pve2 FAN3 times 3 every 60
after draining 50s human moves 101 to pve2
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect journal came-back guest=101
expect migrate 101 from pve2 2 before journal handed-over
