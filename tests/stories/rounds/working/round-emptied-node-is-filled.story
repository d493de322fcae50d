# The plan warns of HA's balancer. A guest comes to the emptied node before the installation begins.
# That is noticed, and nothing is installed while it runs there.
# The work goes on when it has left.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
vm 302 on pve3 ha
auto-rebalance
at 5s round plan "nodes: [pve1]"
at 10s round begin "nodes: [pve1]"
after draining 1s spoil WorkLook unreachable for 150
after handed-over 1s human moves 201 to pve1
at 6m human moves 201 to pve2
until closed
expect never did upgrade before "moves 201 to pve2"
expect did upgrade
