# One disk of a mirror is handed over, and ZFS then faults the other.
# The sheet turns red, and an operator is paged.
# It would hurt if the technician pulled the disk from which the pool could still be saved.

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
at 1s hardware pve2 disk B1 arrives as /dev/sdv
at 1s hardware pve2 disk B2 arrives as /dev/sdw
at 1s hardware pve2 boots-from sdv sdw
at 3m hardware pve2 zfs faults B1
at 4m approver looks
after handed-over 1m pull-page pve2
after handed-over 2m hardware pve2 zfs faults B2
after handed-over 165s pull-page pve2
until 15m
expect shown safe before "faults B2"
expect never shown safe after "faults B2"
expect paged about part-needed
