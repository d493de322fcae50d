# A person calls the case off during the reboot, and the node returns without its bridge.
# The person did not know that, so no guest goes home.
# `skip` then gives the node back as it is.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system pve1 loses-bridges
at 10s round begin "nodes: [pve1]"
after handed-over 90s ask abort "wrong night"
at 10m round skip pve1
until closed
expect never migrate any to pve1 before "round skip"
expect migrate any to pve1
