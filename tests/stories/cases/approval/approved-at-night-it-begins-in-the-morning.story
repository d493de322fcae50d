# The plan is shown at night; the person on call agrees to it at once and goes back to sleep.
# An approval before the window opens: it stays as good as its plan, and the drain begins when it opens.
# It would hurt if somebody had to get up at seven to say yes again, or if the yes began it at night.

nodes 3
begins 2026-01-12T05:20:00Z
ceph 2
channels pager mail
mode approve
when staffed-hours Europe/Berlin mon-fri 07:00-17:00
vm 101 on pve2 ha
vm 102 on pve2
at 1m alarm pve2 FAN3
at 20m ask approve
at 21m status
until 45m
expect never did anything before 40m
expect journal drain-begins within 1m of 40m
