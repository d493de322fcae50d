# The first node reboots a minute after its update, while pitlane is paused.
# Its uptime could also come from stalled statistics, so pitlane reads its boot ID.
# The soak is over by then, but the rolling update halts before the next node.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1, pve2]" "first: {soak: 5m}"
after closed 20s ask pause "a look"
after closed 40s dies pve1
after closed 45s boots pve1
after closed 8m ask resume
until 40m
expect journal node-down-again
expect never migrate any from pve2
expect never did upgrade on=pve2
