# The window closes in the middle of the drain.
# What has begun: guests go on leaving, the node is handed over, the work order is written.
# It would hurt if a node were left half empty because the clock struck five.

nodes 3
begins 2026-01-12T15:44:00Z
ceph 2
when staffed-hours Europe/Berlin mon-fri 07:00-16:59
vm 101 on pve2 ha
vm 102 on pve2
vm 103 on pve2
at 1m alarm pve2 FAN3
after draining 5s backup 103 300
at 14m status
until 20m
expect journal handed-over
expect did open_work_order 1
