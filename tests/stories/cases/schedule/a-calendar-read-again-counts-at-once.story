# While a case waits for seven o'clock, the calendar is changed twice: first the house closes that day, then it opens early.
# The reload: the reason follows the calendar, and the drain begins by the one that counts.
# It would hurt if a case waited for hours that nobody keeps any more.

nodes 3
begins 2026-01-12T05:20:00Z
ceph 2
when staffed-hours Europe/Berlin mon-fri 07:00-17:00
vm 101 on pve2 ha
vm 102 on pve2
at 1m alarm pve2 FAN3
at 15m hours closed 2026-01-12 stocktaking
at 16m status
at 20m hours also-open 2026-01-12 06:45-08:00
at 21m status
until 30m
expect never did anything before 25m
expect journal drain-begins within 1m of 25m
