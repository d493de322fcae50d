# Observed at night: what would be done is told, and when.
# Mode observe: "would drain" is said of the hour at which it would be done, not of the night before.
# It would hurt if the first week's summary told of drains that would not have happened.

nodes 3
begins 2026-01-12T05:20:00Z
ceph 2
mode observe
when staffed-hours Europe/Berlin mon-fri 07:00-17:00
vm 101 on pve2 ha
vm 102 on pve2
at 1m alarm pve2 FAN3
until 45m
expect never journal would-drain before 40m
expect journal would-drain
expect never did anything
