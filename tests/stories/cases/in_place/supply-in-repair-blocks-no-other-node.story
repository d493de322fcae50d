# One node waits for a new power supply when another needs a drain, and only one drain a day is allowed.
# The repair counts against no budget, and the guests prefer the sound node.
# It would hurt if a drain waited hours for a technician at another server.

nodes 3
ceph 2
bmc
monitor proxmox bmc
channels pager ops
short-waits
soak 2m
mode approve
vm 101 on pve2 ha
vm 102 on pve2
ct 103 on pve2
budget drains 1
at 1m hardware pve1 psu PS2 critical
after preparing 1m ask approve
at 7m hardware pve2 memory DIMM1 critical
at 12m approver looks
until 20m
expect case 1 is handed-over
expect case 2 is handed-over
expect never migrate 102 to pve1
expect never waits nodes-out
