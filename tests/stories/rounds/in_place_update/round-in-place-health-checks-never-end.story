# The node's API stops answering after the installation, so the health checks neither pass nor fail.
# After twice `back_within` the on-call person is paged, and `stop` ends the update at once.
# With no flag set there is no time limit, so nobody would ever hear of it.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
at 10s round begin "in_place: true" "nodes: [pve1, pve2]" "back_within: 2m"
after proving 5s service pve1 pveproxy stops
at 8m round stop
until closed
expect paged about update-in-place-failed
expect round 1 is stopped
