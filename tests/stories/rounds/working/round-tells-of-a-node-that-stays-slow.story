# A node answers too late for five minutes, while a rolling update is planned.
# The second late answer is told, once.
# The update begins when the node answers.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
system all offers kernel 7.0.14-2-pve
at 5s spoil PveNode slow for 300
at 10s round begin "nodes: [pve1]"
until closed
expect told about round/ 1 within 1m of "round begin"
expect did upgrade 1
