# A standing approval covers only packages, and the schedule does not stop on other packages.
# After the plan, a reboot becomes due on the node; later a new kernel appears too. Each time the rolling update asks.
# The node would otherwise be rebooted although neither a person nor the standing approval allows it.

nodes 3
begins 2027-01-12T21:50:00Z
channels oncall ops
when nights UTC tue 22:00-05:00
rounds
when any
system all offers openssl 3.5.4-1
schedule "every: second Tuesday" "plan_ahead: 20m" "soak: 20s" "nodes: [pve1]" "stop_on: [failure]" "standing_approval: {changes: [packages]}"
at 5m system pve1 reboot due since 1m
at 13m system pve1 offers kernel 7.0.14-3-pve
at 17m round approve
until 28m
expect never did reboot before "round approve"
expect did reboot
