# One member lists a node as offline, and no second member answers.
# The order to cut its power lapses.
# A later one is carried out.

nodes 3
channels pager ops
bmc
recovery power pve2 5N81-4D2W
vm 101 on pve2
bmc pve2 serial 5N81-4D2W
at 2m cut pve2 corosync
at 5m spoil PveSecond unreachable for 600
at 6m recovery power-off pve2
at 16m recovery power-off pve2
until 18m
expect never did power_off before 16m
expect did power_off 1
