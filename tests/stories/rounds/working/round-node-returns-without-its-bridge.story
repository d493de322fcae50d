# pve1 comes back without its guests' bridge.
# No guest goes home, and a person is called.
# When the bridge is up the guest returns.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system pve1 loses-bridges
at 10s round begin "nodes: [pve1]"
at 8m round show
at 9m system pve1 mended
at 15m round resume
until closed
expect paged about node-differs
expect never migrate any to pve1 before "pve1 mended"
expect migrate any to pve1
