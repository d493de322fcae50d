# A supply is replaced in place. The case cannot close, because the ticket system is down, and then a fan fails.
# The fan's alert is confirmed like any other, and nobody is told that the repair has failed.
# It would hurt if an operator were woken to have a good repair repeated.

nodes 3
bmc
monitor proxmox bmc
channels pager ops
short-waits
soak 2m
mode approve
vm 102 on pve2
at 1m hardware pve2 psu PS2 critical
after preparing 1m ask approve
after handed-over 2m technician swaps pve2
after proving 10s spoil TicketTell unreachable for 300
after giving-back 30s hardware pve2 fan FAN3 critical
until 20m
expect journal return-stopped
expect never paged
expect case 1 waits approval
