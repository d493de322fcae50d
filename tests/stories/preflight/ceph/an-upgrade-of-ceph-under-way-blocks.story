# Some OSDs run another version than the rest: somebody is upgrading Ceph, host by host.
# The check of Ceph's versions: no drain begins in the middle of it.
# It would hurt if our host went down together with the one that is being restarted.

# Tests the check ceph-versions.
nodes 4
ceph 2
osd 0 runs 19.2.0
osd 1 runs 19.2.0
vm 101 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
at 5m status
at 10m estate osd 0 runs 18.2.7
at 10m estate osd 1 runs 18.2.7
until 11m
expect waits ceph-mixed-versions
expect never journal drain-begins before 10m
expect journal drain-begins
