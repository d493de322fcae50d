# Alertmanager reports a power supply, and no BMC is read.
# The case says that it cannot judge the other supply, and an operator asks for the drain.
# It would hurt if a supply were called free to pull without a reading.

nodes 3
ceph 2
channels pager ops
mode approve
vm 102 on pve2
at 1m alarm pve2 psu:PS2
at 10m ask drain pve2 yes
until 15m
expect waits spares-unread
expect never journal part-handed-over
expect case 1 is handed-over
expect migrate 102
