# The webhook tells of a fan that no Alertmanager lists: a delivery that was held up, or a receiver that is misnamed.
# Before a node is disturbed the alarm must be listed; a person may still say drain.
# It would hurt if a node left for news of yesterday.

# Tests the check alarms.
nodes 3
alertmanagers 2
vm 101 on pve2
at 1m alarm pve2 FAN3
at 70s alertmanager 1 restarts
at 70s alertmanager 2 restarts
at 71s alertmanager 2 dies
at 30m ask drain pve2 yes
after handed-over 20m ask done "changed FAN3"
after handed-over 19m clears pve2 FAN3
until closed
expect waits alarm-not-listed
expect never journal drain-begins before "ask drain"
expect journal drain-begins
