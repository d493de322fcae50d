# Before the date a guest leaves the node, and later a stopped container starts there.
# An approval that survives other moves and not more harm, and an answer that does not cover a worse effect.
# It would hurt if a container restarted that neither operator nor customer knew of.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
soak 1m
ct 101 on pve2
ct 102 on pve2
vm 103 on pve2
vm 104 on pve2
customer acme owns 101 owns 102
customer bakery owns 103 owns 104
at 0s human stops 102
at 1m ask plan pve2 in 30m for 30m
at 2m ask approve
at 4m customers acme answers read
at 5m human moves 103 to pve1
at 10m human starts 102
at 14m ask approve
at 16m customers acme reads
at 18m customers acme answers read
at 20m human moves 104 to pve3
until 32m
expect journal approval-void 1
expect journal approval-void after "human starts 102"
expect journal letters-written occasion=changed
