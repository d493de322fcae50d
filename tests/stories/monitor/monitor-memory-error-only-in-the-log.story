# The event log reports an uncorrectable memory error for a module that has no sensor.
# The whole case: the log confirms the fault, and a log without new entries verifies the repair.
# It would hurt if a fault without a sensor could never be confirmed, or never be repaired.

nodes 3
ceph 2
bmc
monitor proxmox bmc
soak 1m
vm 101 on pve2 ha
vm 102 on pve2
at 3m hardware pve2 log has memory DIMM_A7 critical
after handed-over 2m technician opens pve2
after handed-over 3m technician closes pve2
after handed-over 5m ask done "replaced the module"
until closed
expect journal handed-over
expect journal closed ending=returned
