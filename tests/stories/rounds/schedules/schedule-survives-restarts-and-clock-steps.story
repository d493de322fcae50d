# pitlane restarts when the plan is due and when the window opens, and its clock jumps a month ahead and an hour back.
# The date gets one rolling update, and no date is reported as missed.
# Each restart or jump would otherwise start the update again, or lose it.

nodes 3
begins 2027-01-12T21:30:00Z
channels oncall ops
soak 20s
when nights UTC tue 22:00-05:00
rounds
system all publishes openssl 3.5.4-1
schedule "every: second Tuesday" "plan_ahead: 20m" "nodes: [pve1]" "standing_approval: {changes: [packages]}"
at 2m our-clock 3000000
at 3m restart
at 6m our-clock 0
at 10m restart
at 10m1s restart
at 29m59s pitlane dies for 5
at 45m our-clock -3600
at 46m restart
at 50m our-clock 0
at 55m schedule show
until 55m
expect rounds 1
expect did upgrade 1
expect round 1 is finished
