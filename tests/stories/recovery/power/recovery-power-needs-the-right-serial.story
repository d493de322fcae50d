# Three of seven nodes are cut off, and none of them is switched.
# One BMC reports another serial number, one node has none configured, and one BMC has no power account.
# Each refusal names what to correct.

nodes 7
channels pager ops
bmc
recovery power pve2 5N81-4D2W
recovery power pve3 " "
vm 101 on pve2
vm 102 on pve3
vm 103 on pve4
bmc pve2 serial 5N81-4D9W
at 2m cut pve2 corosync
at 2m cut pve3 corosync
at 2m cut pve4 corosync
at 5m recovery power-off pve2
at 5m recovery power-off pve3
at 5m recovery power-off pve4
at 6m recovery proof pve2
until 7m
expect journal refused 3
expect never did power_off
