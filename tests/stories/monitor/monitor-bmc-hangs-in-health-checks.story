# The BMC stops answering during the soak.
# The health checks: they stop, and the soak begins again when the BMC answers.
# It would hurt if the last good reading, or the silence of the BMC, returned the node.

nodes 3
ceph 2
bmc
monitor proxmox bmc
short-waits
soak 3m
vm 101 on pve2 ha
vm 102 on pve2
at 1m hardware pve2 fan FAN3 critical
after handed-over 2m technician opens pve2
after handed-over 3m hardware pve2 fan FAN3 good
after handed-over 3m technician closes pve2
after handed-over 5m ask done "replaced FAN3"
after proving 1m bmc pve2 hangs
after proving 8m status
after proving 8m faults
after proving 9m bmc pve2 answers
until closed
expect never journal proved before "bmc pve2 answers"
expect journal proved
