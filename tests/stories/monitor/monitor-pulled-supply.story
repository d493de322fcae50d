# A power supply is pulled. The technician says "done" without putting one in, and is called back.
# The health checks: an empty slot that held a part is a fault until a part is in it.
# It would hurt if the node returned on one supply because the other reported no error.

nodes 3
action drain for psu
ceph 2
bmc
monitor proxmox bmc
short-waits
soak 1m
vm 101 on pve2 ha
vm 102 on pve2
at 3m hardware pve2 psu PS2 absent
after handed-over 1m ask done "found nothing"
after handed-over-2 1m hardware pve2 psu PS2 good
after handed-over-2 2m ask done "put in a new supply"
until closed
expect did reopen_work_order 1
expect never journal proved before "PS2 good"
expect journal proved
