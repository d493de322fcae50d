# The repair of a supply is cancelled, and then the BMC stops answering.
# The case goes on asking whether somebody still works on the server.
# It would hurt if it advised `pitlane done`, which a cancelled case refuses.

nodes 3
bmc
monitor proxmox bmc
short-waits
mode approve
vm 102 on pve2
at 1m hardware pve2 psu PS2 critical
after preparing 1m ask approve
after handed-over 1m ask abort later
after handed-over 2m hardware pve2 psu PS2 absent
after handed-over 2m hardware pve2 psu PS1 absent
until 20m
expect never waits spares-unread
expect case 1 waits hands-off
