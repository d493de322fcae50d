# A fan stops. Its policy drains, but the operator approves a repair in place.
# The fault of that fan then keeps the node in service until it reads good.
# It would hurt if the choice were undone by the fan's own alert, or a container were restarted.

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
at 1m hardware pve2 fan FAN3 critical
after preparing 1m ask approve in-place
after handed-over 1m work-order
after handed-over 8m technician swaps pve2
until closed
expect never migrate any
expect never journal wants-whole-node
expect journal closed ending=served
