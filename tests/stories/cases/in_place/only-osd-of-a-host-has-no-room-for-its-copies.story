# The only OSD of one of three hosts is to be replaced, and the technician leaves before the new one is made.
# pitlane says that safe-to-destroy would never agree, and does not wait for it.
# It would hurt if the operator waited for data that cannot move.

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
after handed-over 30s technician swaps pve2
after handed-over 3m ask done "new disk"
after handed-over 12m operator takes-a-step
until closed
expect never waits mark-osds-out
expect waits remove-osds has_room=false
expect never journal proof-broken
expect journal closed ending=served
