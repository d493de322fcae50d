# A fan warns at night and its case waits for seven; then a second rule calls the same fan critical, for which another policy names no calendar.
# Two policies of one class: what is critical speaks for the case, once it is believed.
# It would hurt if a machine burned because its case had been opened by a warning.

nodes 3
begins 2026-01-12T05:00:00Z
ceph 2
when staffed-hours Europe/Berlin mon-fri 07:00-17:00
critical-does-not-wait
vm 101 on pve2 ha
vm 102 on pve2
at 1m alarm pve2 FAN3
at 20m alarm pve2 FAN3 critical
at 25m status
until 35m
expect journal drain-begins within 11m of "FAN3 critical"
