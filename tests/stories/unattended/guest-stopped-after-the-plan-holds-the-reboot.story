# A VM with a local disk is created, stopped and with "Start at boot", after a schedule has approved its plan.
# pitlane must ask before it drains the node.
# Otherwise the standing approval would cover a warning that nobody has seen.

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
at 15m human creates 960 on pve1 onboot
until 50m
expect journal round-noted is=approved-by-schedule
expect warned starts-at-boot
expect case 1 waits approval
expect never did reboot
