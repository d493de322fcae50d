# SMART reports pending sectors on a disk with an OSD. The first replacement disk is failing too.
# The disk's serial number leads to its OSD, and the health checks judge the disk that took its place.
# It would hurt if the work order named no disk, or the old disk's absence passed as a repair.

nodes 3
ceph 2
monitor proxmox
short-waits
soak 1m
vm 101 on pve2 ha
at 0s hardware pve2 disk sdb pending 8
after handed-over 30s osd 2 fails
after handed-over 1m work-order
after handed-over 2m technician pulls 2 of pve2
after handed-over 3m ask done "took the disk out"
after handed-over 4m status
after handed-over 5m technician inserts 2 on pve2
after handed-over 5m hardware pve2 disk pve2-NEW2 fails
after handed-over-2 1m hardware pve2 disk pve2-NEW2 vanishes
after handed-over-2 3m technician inserts 2 as 6 on pve2
after handed-over-2 2m ask done "took that one out too; another disk is on its way"
until closed
expect did reopen_work_order 1
expect never journal proved before "inserts 2 as 6"
expect journal proved
