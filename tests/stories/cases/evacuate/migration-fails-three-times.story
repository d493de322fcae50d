# A guest's migration fails again and again.
# The patience: three tries further and further apart, then a person is told with Proxmox's own words.
# It would hurt if it were tried every ten seconds for a night, or given up in silence.

nodes 3
ceph 2
vm 101 on pve2 gib 16
vm 102 on pve2
at 30s spoil-move 101 aborted
at 31s spoil-move 101 aborted
at 32s spoil-move 101 aborted
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect journal move-failed 3
expect waits move-fails
