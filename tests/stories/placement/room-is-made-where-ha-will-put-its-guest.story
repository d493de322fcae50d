# HA chooses the node with the fewest running guests, which has no room for a large one; another node has plenty.
# The planner: HA counts guests and never asks for memory, so what it will do is predicted, and a guest of that node makes room first, in the plan, and comes home.
# It would hurt if the guest went there all the same and a customer's guest on that node were killed for want of memory.

nodes 3 gib 64
ceph 2
vm 101 on pve2 ha gib 24
vm 102 on pve1 gib 24
vm 103 on pve1 gib 16
vm 104 on pve3 ha gib 2
vm 106 on pve3 gib 1 cpus 1
vm 107 on pve3 gib 1 cpus 1
vm 108 on pve3 gib 1 cpus 1
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect never did maintenance_on before migrate 103
expect did maintenance_on
