# The BMC says "off", with the serial number of another machine.
# A person reads that wrong number, too, and is refused.
# The right number is proof.

nodes 3
channels pager ops
bmc
recovery serial pve2 5N81-4D2W
vm 101 on pve2
bmc pve2 serial 5N81-4D3W
at 2m dies pve2
at 5m recovery off pve2 5N81-4D3W
at 6m recovery off pve2 5N81-4D2W
at 7m recovery proof pve2
until 8m
expect request 1 refused
expect never journal off-proved before 6m
expect journal off-proved
