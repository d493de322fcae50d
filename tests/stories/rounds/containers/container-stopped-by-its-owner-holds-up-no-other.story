# The first container arrives on an updated node, and its owner stops it at once.
# The next container tries the node, and the update ends.
# Otherwise the others would wait for a start that nobody wants.

nodes 2
qdevice 1
channels oncall ops
rounds
vm 101 on pve1
ct 201 on pve2
ct 202 on pve2
ct 203 on pve2
ct 204 on pve2
ct 205 on pve2
ct 206 on pve2
system all offers kernel 7.0.14-2-pve
at 10s round begin
after case-2:draining 16s human stops 201
until 30m
expect guest 201 is stopped on pve2
expect round 1 is finished
