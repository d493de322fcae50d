# Alertmanager is configured and down, and the monitor finds a failed fan.
# The drain needs only the monitor's reading; the return waits for Alertmanager, which may know of other faults.
# It would hurt if the drain waited for a system that has no part in it, or the node returned unchecked.

nodes 3
ceph 2
bmc
monitor proxmox bmc
short-waits
soak 1m
vm 101 on pve2 ha
vm 102 on pve2
alertmanagers 1
at 1m alertmanager 1 dies
at 2m hardware pve2 fan FAN3 critical
after handed-over 2m hardware pve2 fan FAN3 good
after handed-over 3m ask done "replaced FAN3"
after proving 1m status
after proving 2m alertmanager 1 restarts
until closed
expect journal handed-over before "alertmanager 1 restarts"
expect never journal proved before "alertmanager 1 restarts"
expect journal proved
