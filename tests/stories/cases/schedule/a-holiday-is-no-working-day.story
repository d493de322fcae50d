# A Tuesday like any other by its name, and a holiday by the calendar.
# Closed days: the window of that day is not there, the reason says why, and the next day's takes the case.
# It would hurt if a drain began while the house is closed.

nodes 3
begins 2026-01-06T22:30:00Z
ceph 2
when late Europe/Berlin mon-fri 00:00-24:00
closed 2026-01-06 Epiphany
vm 101 on pve2 ha
vm 102 on pve2
at 1m alarm pve2 FAN3
at 15m verdict pve2
until 35m
expect never did anything before 30m
expect journal handed-over
