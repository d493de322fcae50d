# A fan fails half an hour before staffed hours end, and the guest is large.
# The window's length: a drain that would not be over when it closes is not begun; the next window that is long enough takes it.
# It would hurt if the last colleague went home in the middle of the move.

# Tests the check window.
nodes 3 gib 512
begins 2026-01-12T15:20:00Z
ceph 2
when staffed-hours Europe/Berlin mon-fri 07:00-17:00
also-open 2026-01-12 17:10-17:30
also-open 2026-01-12 18:00-19:00
vm 101 on pve2 gib 392
at 1m alarm pve2 FAN3
at 12m verdict pve2
at 1h42m status
until 1h50m
expect never did anything before 100m
expect journal handed-over
