# While one power supply waits for its swap, the BMC predicts the failure of the other.
# The sheet turns red at the next reading, and the case becomes a drain once that is confirmed.
# It would hurt if the technician pulled a supply from a server that has no sound one.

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
at 1m hardware pve2 psu PS2 critical
after preparing 1m ask approve
after handed-over 2m hardware pve2 psu PS1 warning
after handed-over 165s pull-page pve2
until 15m
expect never shown safe
expect paged within 45s of "PS1 warning"
expect journal wants-whole-node
expect case 1 waits approval
