# A living node with a failed storage is to be switched off.
# Its guests cannot be read, and one of them runs pitlane.
# The power stays on.

nodes 3
channels pager ops
bmc
recovery power pve2 5N81-4D2W
recovery rate pbs 100
vm 101 on pve2 disk 8
vm 102 on pve2
self like 102
bmc pve2 serial 5N81-4D2W
at 2m storage local-lvm dies on pve2
at 4m recovery begin pve2
at 5m spoil PveGuest refused for 600
at 6m recovery power-off pve2 stopping 102
until 9m
expect never did power_off
expect says "must stay on"
