# The configuration does not say where pitlane itself runs, and the mode is act.
# The check of itself: where nobody reads the plan it is a no, with what to write.
# It would hurt if the first drain of a new installation were that of its own node.

# Tests the check self.
nodes 4
ceph 2
vm 101 on pve2
self unset
at 1m flaps pve2 FAN3 times 3 every 60
at 5m status
until 10m
expect case 1 waits self-unset
expect never did anything
