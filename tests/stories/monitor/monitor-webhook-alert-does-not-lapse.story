# Only the webhook knows of a failed fan. It says so once, later "unknown", and "good" after the repair. No sensor exists.
# The alert stays through a restart and ten hours of silence; the return needs a person's word for the missing sensor.
# It would hurt if the alert lapsed, "unknown" resolved it, or the node returned with nothing to verify the repair.

nodes 3
monitor webhook
short-waits
mode approve
soak 1m
vm 101 on pve2 ha
at 1m reports pve2 fan "Fan 3" bad
at 6m reports pve2 fan "Fan 3" unknown
at 8m pitlane dies for 36000
at 10h10m faults
at 10h10m ask approve
after handed-over 1m reports pve2 fan "Fan 3" good
after handed-over 2m ask done "replaced the fan"
after proving 5m status
after proving 6m ask accept sensor "Zabbix shows 5400 rpm"
until closed
expect journal drain-begins after 10h
expect never journal proved before "ask accept"
expect journal proved
