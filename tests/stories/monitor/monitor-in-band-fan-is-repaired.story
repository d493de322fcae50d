# A fan dies in a server whose BMC has no address. The technician says "done" too early, and repairs it at the second try.
# The whole case: the node's own BMC raises the fault, names the model on the work order, and is asked as soon as the node is back.
# It would hurt if the false "done" passed, or the reads that failed while the node was off raised a fault or held up the checks.

nodes 3
bmc
monitor proxmox in-band
short-waits
soak 1m
vm 102 on pve2
at 0s hardware pve2 model "Example Systems R640"
at 2m hardware pve2 fan FAN3 critical
after handed-over 1m work-order
after handed-over 2m technician opens pve2
after handed-over 9m technician closes pve2
after handed-over 9m ask done "cleaned FAN3"
at 45m technician opens pve2
at 47m hardware pve2 fan FAN3 good
at 47m10s technician closes pve2
at 47m10s ask done "replaced FAN3"
at 49m faults
until closed
expect journal alarm-opened within 90s of "FAN3 critical"
expect says "Model: Example Systems R640"
expect never journal proved before "FAN3 good"
expect journal proved within 2m30s of "replaced FAN3"
expect journal closed ending=returned
expect cases 1
