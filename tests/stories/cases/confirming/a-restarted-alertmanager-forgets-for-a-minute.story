# Alertmanager is restarted in the middle of a fault; its list is empty until Prometheus has sent everything again.
# One or two empty polls mean nothing; the case goes on as if nothing had been.
# It would hurt if a restart resolved what is broken.

nodes 3
alertmanagers 1
mode approve
vm 101 on pve2
at 1m alarm pve2 FAN3
at 5m alertmanager 1 restarts
at 345s repeated pve2 FAN3
until 12m
expect case 1 waits approval
expect cases 1
