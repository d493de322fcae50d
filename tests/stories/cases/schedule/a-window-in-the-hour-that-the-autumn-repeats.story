# In the night of 25 October clocks in Berlin show half past two twice; the alarm is believed after the first window.
# The autumn: the window from half past two to ten to three is there twice, and the second one takes the case.
# It would hurt if the case waited a week for an hour that comes again in thirty-five minutes.

nodes 3
begins 2026-10-25T00:20:00Z
ceph 2
when sundays Europe/Berlin sun 02:30-02:50
vm 101 on pve2 ha
vm 102 on pve2
at 25m alarm pve2 FAN3
at 40m verdict pve2
until 75m
expect never did anything before 70m
expect journal drain-begins within 1m of 70m
