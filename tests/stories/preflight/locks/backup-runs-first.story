# A backup of a guest runs on the node when the fault is believed.
# The verdict: the backup ends first; then the drain begins by itself.
# It would hurt if the nightly backup were broken off, or the drain failed at its lock.

# Tests the check locks.
nodes 3
ceph 2
vm 101 on pve2
vm 102 on pve2
at 30s backup 101 600
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect waits backup-running
expect never journal drain-begins before 10m30s
expect journal drain-begins
