# Of two Alertmanagers the one that lists the fault dies; the other answers and lists nothing.
# Absence counts only where every member answers; the case stays, and nothing begins either.
# It would hurt if half a truth ended an alarm, or drained a node that nobody lists.

nodes 3
alertmanagers 2
vm 101 on pve2
at 30s alertmanager 2 dies
at 1m alarm pve2 FAN3
at 2m alertmanager 1 dies
at 2m alertmanager 2 restarts
at 40m status
until 41m
expect case 1 waits alarm-not-listed
expect never did anything
