# A person says that a cut-off node is off.
# Its own BMC says that the power is on.
# The word is refused.

nodes 3
channels pager ops
bmc
recovery serial pve2 5N81-4D2W
vm 101 on pve2
bmc pve2 serial 5N81-4D2W
at 2m cut pve2
at 5m recovery off pve2 5N81-4D2W
until 6m
expect request 1 refused
expect never journal off-proved
