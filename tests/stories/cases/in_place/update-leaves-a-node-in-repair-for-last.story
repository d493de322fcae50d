# A rolling update starts while the first node waits for a new power supply.
# The other nodes are updated meanwhile, and that node after its repair.
# It would hurt if the update stood still, or rebooted a server under the technician's hands.

nodes 3
ceph 2
bmc
monitor proxmox bmc
channels pager ops
short-waits
soak 2m
mode approve
rounds
system all offers kernel 7.0.14-2-pve
vm 101 on pve2 ha
vm 102 on pve2
at 1m hardware pve1 psu PS2 critical
after preparing 1m ask approve
at 6m round begin "soak: 0s" "first: {soak: 0s}"
at 40m technician swaps pve1
until 60m
expect did reboot 2 before 40m
expect did reboot 3
expect round 1 is finished
