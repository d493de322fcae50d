# The first node loses a port in its soak, and an operator resumes without mending it.
# The update goes on to its end. The page names the port, the packages and the way back to the former kernel.
# Otherwise one known fault would halt the update before every node.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
interface all vmbr1 bonded
system all offers openssl 3.5.4-1
at 10s round begin "first: {soak: 20m}" "order: [pve1]"
after pve1:closed 5m interface pve1 ens1f0 unplugged
at 20m round show
at 21m round resume
until 45m
expect paged 1
expect says "proxmox-boot-tool kernel pin"
expect journal round-halted 1
expect round 1 is finished
