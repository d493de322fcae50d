# A fan is to be replaced in place, and the processor gets hot.
# The sheet turns red, and the case becomes a drain.
# It would hurt if a hot server kept its guests because one fan had been approved.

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
after handed-over 2m hardware pve2 temperature CPU1 critical
after handed-over 165s pull-page pve2
until 15m
expect never shown safe
expect journal wants-whole-node
