# A colleague has put a node into maintenance mode when its scheduled update is due.
# pitlane must ask, although the schedule has a standing approval.
# Otherwise it would reboot a node on which somebody works.

nodes 3
begins 2027-01-12T21:35:00Z
channels oncall ops
soak 20s
when nights UTC tue 22:00-05:00
rounds
when any
vm 102 on pve1
system all publishes kernel 7.0.14-2-pve
schedule "every: second Tuesday" "plan_ahead: 20m" "nodes: [pve1]" "soak: 20s" "standing_approval: {changes: [packages, kernel]}"
at 15m human maintenance on pve1
until 1h
expect case 1 waits approval
expect never did upgrade
expect never did reboot
