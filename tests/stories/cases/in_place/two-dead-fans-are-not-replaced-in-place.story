# Two fans of one server stop.
# The request for a repair in place is refused, and the drain still waits for its approval.
# It would hurt if a third fan's worth of cooling were taken from that server.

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
at 1m hardware pve2 fan FAN4 critical
after preparing 1m ask approve in-place
until 8m
expect request 1 refused
expect case 1 waits approval
