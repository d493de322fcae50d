# The process dies in the middle of a drain, one guest moved and one on its way, and nobody starts it for ten minutes.
# The debts, which were written down before anything was taken, and of the next life, which looks first.
# It would hurt if the node stayed half empty, a guest were moved twice, or a second work order were written.

nodes 3
ceph 2
vm 101 on pve2 ha
vm 102 on pve2 gib 4
vm 103 on pve2 gib 24
vm 104 on pve2 gib 8
at 1m flaps pve2 FAN3 times 3 every 60
after draining 40s pitlane dies for 600
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect migrate any from pve2 4
expect did open_work_order 1
