# The key for rounds stops working while pve1 is drained.
# A person is called, and skips the node.
# It gets its guest back without any answer of its helper.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1]" "back_within: 2m"
after draining 1s spoil WorkLook refused for 9999
at 5m round skip pve1
until closed
expect paged about node-stays-away
expect migrate 101 to pve1 after "round skip"
