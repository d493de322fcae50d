# HA starts to move its guest, and the migration breaks; its own request had answered OK.
# The watch on HA's guests: arrived is where HA and the cluster show it, never what a task said.
# It would hurt if the node were handed over with the guest aboard.

nodes 3
ceph 2
vm 101 on pve2 ha gib 8
vm 102 on pve2 ha
at 30s spoil-move 101 aborted
at 31s spoil-move 101 aborted
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect migrate 101 3 before journal handed-over
