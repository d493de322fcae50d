# An update leaves the containers, but the only updated node has room for one of the second node's two.
# That one stays, and the other goes to the third node and back.
# Otherwise the drain would be refused, or both would restart twice.

nodes 3 gib 64
rounds
vm 101 on pve1 gib 30
ct 201 on pve2 gib 20
ct 202 on pve2 gib 20
system all offers kernel 7.0.14-2-pve
at 10s round begin "leave_containers: true" "nodes: [pve1, pve2]"
until 30m
expect journal left-there 1
expect migrate any to pve2 1
expect round 1 is finished
