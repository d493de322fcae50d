# The first node comes back without a port, and an operator accepts that.
# Its later checks do not report the port again.
# Otherwise an accepted difference would page a second time.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
interface all vmbr1 bonded
at-boot interface pve1 ens1f0 unplugged
at 10s round begin "first: {soak: 10m}" "order: [pve1]"
at 10m ask accept ens1f0 spare
at 11m round resume
until 45m
expect paged 1
expect never journal node-got-worse
expect round 1 is finished
