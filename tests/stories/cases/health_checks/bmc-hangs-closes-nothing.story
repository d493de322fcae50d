# The BMC hangs: the series goes stale, the alarm resolves, and the fan is as broken as before.
# The silence: quiet is not good, so the case stays open and says that nobody has seen a good reading.
# It would hurt if a hanging BMC closed the case as a false alarm.

nodes 3
ceph 2
vm 101 on pve2 ha
at 1m alarm pve2 FAN3
at 5m resolves pve2 FAN3 unseen
until 3h
expect case 1 waits quiet-but-unproved
