# A schedule includes a node with a guest that cannot move.
# Its plan is refused before the date. An operator skips that node, and the others are updated.
# Otherwise the standing approval would start an update that spends its window waiting.

nodes 3
begins 2027-01-12T21:35:00Z
channels oncall ops
soak 20s
when nights UTC tue 22:00-05:00
rounds
vm 101 on pve1 device hostpci0
system all publishes openssl 3.5.4-1
schedule "every: second Tuesday" "plan_ahead: 20m" "standing_approval: {changes: [packages]}"
at 15m round skip pve1
until 45m
expect says "or write except: [pve1]" before 15m
expect did upgrade 2
expect round 1 is finished
