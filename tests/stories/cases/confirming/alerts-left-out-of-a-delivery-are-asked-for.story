# Alertmanager's max_alerts cuts the alarm out of its delivery, and says only that something is missing.
# A poll at once, however young the last one is.
# It would hurt if an alarm were lost because many came together.

nodes 3
alertmanagers 1
mode approve
vm 101 on pve2
at 65s alarm pve2 FAN3 left-out
until 2m
expect journal alarm-opened within 10s of "alarm pve2"
