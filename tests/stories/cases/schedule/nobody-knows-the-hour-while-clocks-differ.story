# Our clock is set two hours ahead, into staffed hours, while a case waits for them.
# The window: an hour that the members' clocks do not confirm is no hour; unknown is no.
# It would hurt if a wrong clock could open the window.

# Tests the check window.
nodes 3
begins 2026-01-12T05:00:00Z
ceph 2
when staffed-hours Europe/Berlin mon-fri 07:00-17:00
vm 101 on pve2 ha
vm 102 on pve2
at 1m alarm pve2 FAN3
at 20m our-clock 7200
at 25m status
at 40m our-clock 0
at 45m status
until 50m
expect waits clock-unsure
expect never did anything
