# A person calls the drain off while the last guests are still leaving.
# The abort, which sends everybody home and hands nothing over.
# It would hurt if the node were ever called empty, or a work order sent a technician to a running machine.

nodes 3
ceph 2
vm 101 on pve2 ha
vm 102 on pve2 gib 16
vm 103 on pve2 gib 32
at 1m flaps pve2 FAN3 times 3 every 60
after draining 35s ask abort "the fan tray is on back order"
after draining 35s page pve2
until closed
expect never journal handed-over
expect never did open_work_order
expect never shown safe
