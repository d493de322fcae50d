# The node's packages change between the request and its arrival, so that a drain is needed.
# The case waits for an approval of the drain, and then drains the node.
# Otherwise a kernel would be installed under running guests, or they would move unasked.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
at 10s round begin "in_place: true" "nodes: [pve1]"
at 11s spoil WorkBegin refused times 1
after handed-over 3s system all offers kernel 7.0.14-2-pve
at 5m round show
at 6m round approve
until closed
expect never did anything before "round approve"
expect never did installation
expect round 1 is finished
