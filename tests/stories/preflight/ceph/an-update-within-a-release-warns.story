# OSDs of one host run 18.2.4, all others 18.2.7: an update began, and nobody has restarted the rest.
# The check of Ceph's versions: two versions of one release warn.
# It would hurt if a node with a dying fan had to wait until somebody finds the time to restart daemons.

nodes 4
ceph 2
osd 0 runs 18.2.4
osd 1 runs 18.2.4
vm 101 on pve2 ha
at 1m flaps pve2 FAN3 times 3 every 60
until 5m
expect warned ceph-mixed-versions
expect journal handed-over
