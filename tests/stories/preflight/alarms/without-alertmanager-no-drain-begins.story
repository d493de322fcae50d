# A fan fails steadily; when the alarm is believed, no Alertmanager answers any more. Later it does.
# Unknown is no; the wait is told, and the drain begins when the alarm is seen to stand.
# It would hurt if a node left on an alarm that nobody can confirm.

nodes 3
alertmanagers 1
vm 101 on pve2
at 1m alarm pve2 FAN3
at 5m alertmanager 1 dies
at 30m alertmanager 1 restarts
at 31m repeated pve2 FAN3
after handed-over 20m ask done "changed FAN3"
after handed-over 19m clears pve2 FAN3
until closed
expect never journal drain-begins before "repeated pve2"
expect journal drain-begins
