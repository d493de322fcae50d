# A fan stops three times for five seconds between two polls, on a cluster without Prometheus and Alertmanager.
# The whole case: the event log confirms the fault, and the BMC's readings verify the repair.
# It would hurt if the stops were missed, or anything waited for Prometheus or Alertmanager.

nodes 3
ceph 2
bmc
monitor proxmox bmc
soak 1m
vm 101 on pve2 ha
vm 102 on pve2
at 5m30s hardware pve2 fan FAN3 stopped 3 times
after draining 0s faults
after handed-over 1m work-order
after handed-over 2m technician opens pve2
after handed-over 4m technician closes pve2
after handed-over 6m ask done "replaced FAN3"
until closed
expect journal flapping episodes=3
expect journal closed ending=returned
