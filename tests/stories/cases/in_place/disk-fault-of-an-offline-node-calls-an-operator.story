# A disk alert is confirmed for a node that is offline, so its parts are never read.
# The case says that the node is offline, and operators are told.
# It would hurt if it claimed for ever to be reading the node.

nodes 3
channels pager ops
mode approve
vm 101 on pve2
at 1m dies pve2
at 90s alarm pve2 disk:sdb
until 15m
expect waits not-in-place-now
expect told about may-not-leave
