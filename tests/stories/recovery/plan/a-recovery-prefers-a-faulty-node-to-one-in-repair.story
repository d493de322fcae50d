# pve3 is with a technician when pve2 dies, and a fan of pve1, the only other node, fails.
# The recovery: it brings the guest back on pve1.
# It would hurt if the guest went to pve3, which the technician may switch off at any moment.

nodes 3
vm 201 on pve2
mode approve
bmc
recovery power pve2 5N81-4D2W
bmc pve2 serial 5N81-4D2W
short-waits
restore-script
at 1m ask drain pve3 yes
at 5m dies pve2
at 6m alarm pve1 FAN3
at 12m recovery off pve2 5N81-4D2W
at 13m recovery approve pve2 as alice
until 15m
expect case 1 is handed-over
expect guest 201 runs on pve1
