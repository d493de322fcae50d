# One disk is reported by device path, OSD and bay, and by SMART and Ceph under its serial number.
# One fault and one work order, also after the disk is gone and its names mean nothing.
# It would hurt if the technician were sent for five disks, or an old name opened a case after the repair.

nodes 3
ceph 2
bmc
monitor proxmox bmc webhook
soak 1m
vm 101 on pve2 ha
vm 102 on pve2
alertmanagers 1
locate
at 0s hardware pve2 bay "Bay 2" holds sdb
at 2m alarm pve2 disk:sdb
at 3m reports pve2 disk osd.2 bad
at 4m hardware pve2 bay "Bay 2" warning
at 4m reports pve2 disk "Bay 2" bad
at 5m hardware pve2 disk sdb worries-ceph
at 5m hardware pve2 disk sdb pending 8
at 11m faults
after handed-over 30s osd 2 fails
after handed-over 1m work-order
after handed-over 2m technician pulls 2 of pve2
after handed-over 3m technician inserts 2 on pve2
after handed-over 3m hardware pve2 bay "Bay 2" holds sdz
after handed-over 3m hardware pve2 bay "Bay 2" good
after handed-over 3m clears pve2 disk:sdb
after handed-over 3m reports pve2 disk osd.2 good
after handed-over 3m reports pve2 disk "Bay 2" good
after handed-over 4m ask done "changed the disk"
after closed 2m faults
until closed
expect cases 1
expect did open_work_order 1
expect never journal fault-joined
