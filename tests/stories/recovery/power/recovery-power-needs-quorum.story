# A node is cut off, and then a second one dies.
# Without quorum, pitlane cannot tell which side has failed.
# It refuses to switch the node off.

nodes 3
channels pager ops
bmc
recovery power pve2 5N81-4D2W
vm 101 on pve2
bmc pve2 serial 5N81-4D2W
at 2m cut pve2 corosync
at 5m dies pve3
at 6m recovery power-off pve2
until 7m
expect request 1 refused
expect never did power_off
