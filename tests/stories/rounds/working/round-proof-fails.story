# A fan of pve1 fails while the node is proved.
# The node stays empty and goes to a technician, and the round halts.
# After the repair nothing is installed again.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1]" "soak: 2m"
after proving 1m alarm pve1 FAN3
after handed-over-2 30s work-order
after handed-over-2 1m round show
after handed-over-2 2m clears pve1 FAN3
after handed-over-2 3m ask done
after closed 1m round resume
until closed
expect never migrate any to pve1 before "ask done"
expect migrate any to pve1
expect did upgrade 1
