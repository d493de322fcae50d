# The operator pauses a rolling update while its first node is being drained, and stops it during the installation.
# The node is updated and returns to service, as the summary says.
# The second node is not touched.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
system all offers kernel 7.0.14-2-pve
system pve1 works for 300
at 10s round begin "nodes: [pve1, pve2]"
at 25s round pause
at 3m round stop
at 4m round show
at 30m round show
until 31m
expect journal node-done node=pve1
expect never did upgrade on=pve2
