# An approved rolling update reaches its date in mode observe.
# The mode is changed back while the update could still begin.
# It begins only after a new approval.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
system all offers kernel 7.0.14-2-pve
at 10s round begin in 10m "nodes: [pve1]"
at 5m mode observe
at 15m mode approve
at 25m round approve
until 40m
expect never journal drain-begins before 25m
expect did upgrade 1
