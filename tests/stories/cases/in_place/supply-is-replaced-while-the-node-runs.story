# A power supply loses its input, and an operator approves its replacement.
# The repair in place: the sheet frees that supply, and its sensor starts the health checks.
# It would hurt if a guest were moved, a flag were set, or the technician's late "done" were refused.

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
at 1m hardware pve2 psu PS2 critical
after preparing 1m ask approve
after handed-over 1m page pve2
after handed-over 1m pull-page pve2
after handed-over 1m work-order
after handed-over 1m status
after handed-over 2m technician swaps pve2
after proving 1m ask done "new supply P7"
until closed
expect never migrate any
expect never did noout_on
expect never did maintenance_on
expect never paged
expect shown safe
expect request 2 accepted
expect journal closed ending=served
