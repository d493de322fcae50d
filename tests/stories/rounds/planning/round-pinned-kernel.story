# pve1 has its old kernel pinned, and the plan says so.
# The new kernel is installed, and the node is not rebooted.
# A second round finds nothing to do.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system pve1 pinned
at 5s round plan "nodes: [pve1]"
at 10s round begin "nodes: [pve1]"
at 10m round begin "nodes: [pve1]"
until closed
expect did upgrade 1
expect never did reboot
