# While the first node soaks, a newer package appears.
# The next node waits, also when the soak is over.
# A person approves the changed plan.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
at 10s round begin "nodes: [pve1, pve2]" "first: {soak: 30m}"
at 15m system all offers openssl 3.5.5-1
at 1h round show
at 1h1m round approve
until closed
expect never did upgrade on=pve2 before "round approve"
expect did upgrade on=pve2
