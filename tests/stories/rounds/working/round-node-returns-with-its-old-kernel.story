# pve1 comes back with its old kernel, although the new one should boot.
# It is well, so it gets its guest back. The round halts.
# A person stops it; pve2 is never touched.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system pve1 boots-old-kernel
at 10s round begin "nodes: [pve1, pve2]"
at 20m round show
at 21m round stop
until closed
expect journal round-halted
expect never did upgrade on=pve2
