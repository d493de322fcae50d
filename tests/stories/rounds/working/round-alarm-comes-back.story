# An alarm halts the round, and a person lets it go on.
# The alarm ends, and fires again hours later.
# That is a new alarm: the round halts again.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
quiet-turns 5m
at 10s round begin "nodes: [pve1, pve2]" "first: {soak: 8h}"
at 1h alarm pve1 bmc:BMC
at 2h round resume
at 3h clears pve1 bmc:BMC
at 6h alarm pve1 bmc:BMC
at 7h clears pve1 bmc:BMC
at 9h round resume
until closed
expect journal round-halted after 6h
expect never journal drain-begins case=2 before 9h
expect journal drain-begins case=2
