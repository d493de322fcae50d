# The slow reboot of pve1 raises "node down", which wakes nobody.
# In its long soak the node crashes and boots again.
# A person is called, and no other node gets that kernel.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system pve1 boots in 240
at 10s round begin "first: {soak: 2h}"
at 2m30s alarm pve1 node-down:node
at 6m30s clears pve1 node-down:node
at 50m dies pve1
at 50m5s boots pve1
at 3h round stop
until closed
expect never paged before "dies pve1"
expect paged
expect did upgrade 1
