# One of three nodes is dead when a fan of another fails.
# The verdict: without this node there is no majority, so nothing is begun, however loud the alarm.
# It would hurt if the drain of the second node stopped the whole cluster.

# Tests the check quorum.
nodes 3
ceph 2
vm 101 on pve2 ha
at 30s dies pve3
at 1m flaps pve2 FAN3 times 3 every 60
at 3m verdict pve2
at 30m boots pve3
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect waits quorum-after
expect never journal drain-begins before "boots pve3"
expect journal drain-begins
