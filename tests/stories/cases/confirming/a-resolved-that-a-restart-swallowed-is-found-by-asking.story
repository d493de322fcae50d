# A fan fails for a minute; Alertmanager is killed meanwhile, and the resolved never comes. The level ends the episode.
# Absence in three whole polls; then quiet and a good reading make a false alarm.
# It would hurt if the alarm fired for ever: the node would be drained for a fan that is well.

nodes 3
alertmanagers 1
mode approve
vm 101 on pve2
at 1m alarm pve2 FAN3
at 90s alertmanager 1 restarts
at 2m clears pve2 FAN3 swallowed
until closed
expect journal false-alarm
expect never did anything
