# A person pauses the round while its node reboots.
# The node is brought to its end, and its alarm "node down" calls nobody.
# The next node leaves only after `resume`.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system pve1 boots in 240
at 10s round begin "nodes: [pve1, pve2]"
at 2m30s alarm pve1 node-down:node
at 3m round pause
at 6m30s clears pve1 node-down:node
at 30m round resume
until closed
expect never paged
expect never journal drain-begins case=2 before "round resume"
expect journal drain-begins case=2
