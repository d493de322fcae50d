# In the night of 29 March clocks in Berlin go from 01:59 to 03:00; the window is from half past two to four.
# The spring: what lies before three is not there, so the window opens at three by the new time.
# It would hurt if that night's window were missed, or began an hour early.

nodes 3
begins 2026-03-29T00:20:00Z
ceph 2
when sundays Europe/Berlin sun 02:30-04:00
vm 101 on pve2 ha
vm 102 on pve2
at 1m alarm pve2 FAN3
at 20m verdict pve2
until 45m
expect never did anything before 40m
expect journal drain-begins within 1m of 40m
