# A disk drops out of Proxmox's list. Only the BMC knows its bay, and the next bay holds a healthy disk.
# The work order names the bay and the serial number, in its title too.
# It would hurt if the technician had to guess which disk to pull.

nodes 3
ceph 2
bmc
monitor proxmox bmc
vm 101 on pve2
at 0s hardware pve2 bay "Bay 5" holds sdb
at 0s hardware pve2 bay "Bay 6" holds sdc
at 5m hardware pve2 disk sdb vanishes
after handed-over 1m work-order
until 60m
expect cases 1
expect says "A work order is written: pve2: replace disk pve2-OSD2 (bay 5)"
expect says "serial pve2-OSD2, last seen as /dev/sdb, bay 5)"
