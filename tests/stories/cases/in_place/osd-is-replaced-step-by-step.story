# The disk of a running OSD fails, and the host's other OSD has room.
# The operator runs only the printed commands, and the technician is called when the OSD is gone.
# It would hurt if the disk were pulled while in use, or the new OSD were taken for the old one.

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
at 1m hardware pve2 disk sdb fails
at 2m approver looks
after handed-over 20s pull-page pve2
after handed-over 30s operator follows
after handed-over 30s technician swaps pve2
after handed-over 8m ask done "new disk"
until closed
expect never did open_work_order before waits remove-osds
expect waits remove-osds has_room=true
expect waits create-osd
expect never paged
expect never migrate any
expect journal closed ending=served
