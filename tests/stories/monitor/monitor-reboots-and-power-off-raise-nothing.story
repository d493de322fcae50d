# A rolling update reboots every node, and later one is switched off for a quarter of an hour. The BMC logs stopped fans.
# The monitor: a server that is off has no faulty fans and no missing disks.
# It would hurt if the update were halted, or a case opened, for a server that merely was off.

nodes 3
rounds
ceph 1
bmc
monitor proxmox bmc
soak 1m
vm 101 on pve1
vm 201 on pve2
at 2m round begin "work: reboot"
after case-1:handed-over 50s hardware pve3 fan FAN1 stopped 3 times
after case-3:closed 2m dies pve3
after case-3:closed 3m hardware pve3 log has fan FAN1 critical
after case-3:closed 15m boots pve3
after case-3:closed 15m30s hardware pve3 log has fan FAN1 good
after case-3:closed 25m faults
until 45m
expect never journal alarm-opened
expect never journal round-halted
expect round 1 is finished
