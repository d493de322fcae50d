# A fan comes and goes. The node leaves, the technician mends the fan, the node is proved and comes back.
# The whole way of a case, with HA guests, others, a container and a stopped one.
# It would hurt if anything were left behind: noout, maintenance, a guest away from home, an open work order.

nodes 3
ceph 2
containers restart
vm 101 on pve2 ha
vm 102 on pve2
ct 103 on pve2
stopped 104 on pve2
vm 105 on pve1 ha
vm 106 on pve3
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "cleaned FAN3"
until closed
expect journal closed ending=returned
expect guests as before
expect nothing held
