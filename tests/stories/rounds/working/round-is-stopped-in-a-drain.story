# The operator stops a rolling update while its first node is being drained.
# The drain is undone and nothing is installed.
# The summary must not promise that the node is finished.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1, pve2]"
at 25s round stop
at 28s round show
at 10m round show
until 11m
expect never did upgrade
expect journal closed ending=aborted
