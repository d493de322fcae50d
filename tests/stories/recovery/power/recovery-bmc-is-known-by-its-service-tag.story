# The list of machines has the service tag from the label, and the chassis has another serial number.
# The BMC reports both, so its "off" is proof.
# It would hurt if no BMC of that vendor could ever prove a node to be off.

nodes 3
channels pager ops
bmc
recovery serial pve2 5N814D2
vm 101 on pve2
bmc pve2 serial CN7475
bmc pve2 service-tag 5N814D2
at 2m dies pve2
at 5m recovery proof pve2
until 6m
expect journal off-proved
