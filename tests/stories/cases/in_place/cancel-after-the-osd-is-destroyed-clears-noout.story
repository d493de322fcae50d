# The only OSD of a host is destroyed, and then no new disk comes.
# After the cancel, the missing copies do not keep the case open.
# It would hurt if noout and the node's place in the budget were held for ever.

nodes 3
ceph 1
bmc
monitor proxmox bmc
channels pager ops
short-waits
soak 2m
mode approve
vm 101 on pve2 ha
vm 102 on pve2
ct 103 on pve2
at 1m hardware pve2 disk sdb fails
at 2m approver looks
after handed-over 30s operator takes-a-step
after handed-over 3m ask abort "no spare"
after handed-over 4m ask hands-off
until closed
expect nothing held
