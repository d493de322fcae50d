# A VM of HA crashes just after the hand-over, and HA starts it again between two readings.
# Its uptime shows that. The journal and the report say so, and nobody is woken.
# It would hurt if the report said that no guest had a restart.

nodes 3
channels pager ops
vm 101 on pve2 ha
at 10s ask drain pve2 yes
after handed-over 5s guest 101 crashes
after handed-over 2m report 1
until 5m
expect journal restarted-after-move 1 within 45s of "101 crashes"
expect told about restarted-101
expect never paged
expect says "with a restart: 1"
