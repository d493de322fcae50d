# The plan is shown while the window is open; the yes comes after it has closed.
# The window while Preparing: it closes, the case waits, and the next opening takes the yes that was given.
# It would hurt if the yes were lost, or if it began the drain at once.

nodes 3
begins 2026-01-12T15:40:00Z
ceph 2
mode approve
when staffed-hours Europe/Berlin mon-fri 07:00-17:00
also-open 2026-01-12 17:20-18:00
vm 101 on pve2 ha
vm 102 on pve2
at 1m alarm pve2 FAN3
at 22m ask approve
at 23m status
until 45m
expect never did anything before 40m
expect journal drain-begins within 1m of 40m
