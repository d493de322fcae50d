# The event log is full of old faults, and two slots have always been empty.
# The first reading of a node: it begins at the end of the log, and an empty slot is no fault.
# It would hurt if healthy servers were drained on the day that the monitor is switched on.

nodes 3
action drain for psu
ceph 2
bmc
monitor proxmox bmc
soak 5m
vm 101 on pve2 ha
vm 102 on pve2
at 0s hardware pve2 fan FAN3 stopped 5 times
at 0s hardware pve2 log has psu PS1 critical
at 0s hardware pve2 log has memory DIMM2 critical
at 0s hardware pve2 psu PS3 absent
at 0s hardware pve2 memory DIMM5 absent
at 30m restart
at 70m faults
until 70m
expect cases 0
