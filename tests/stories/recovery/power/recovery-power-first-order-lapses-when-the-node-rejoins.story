# A node rejoins after the first of two orders to switch it off, and drops out again.
# Both people have to give the order for the second failure.
# It would hurt if one yes were enough where two are required.

nodes 3
bmc
recovery power pve2 5N81-4D2W
second-person
vm 101 on pve2
bmc pve2 serial 5N81-4D2W
at 2m cut pve2 corosync
at 5m recovery power-off pve2 by ana
at 6m uncut pve2
at 6m15s cut pve2 corosync
at 10m recovery power-off pve2 by ben
at 12m recovery power-off pve2 by ana
until 14m
expect never did power_off before 12m
expect did power_off
