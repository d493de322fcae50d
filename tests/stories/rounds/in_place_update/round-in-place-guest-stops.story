# One guest stops during the installation, one restarts, and one is migrated by a person.
# The first two halt the update as `stopped-guest`; the node is finished, and the next waits for `resume`.
# A package that stops guests would otherwise do so on every node.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
vm 102 on pve1
vm 103 on pve1
at 10s round begin "in_place: true" "nodes: [pve1, pve2]" "order: [pve1]"
after handed-over 5s human moves 103 to pve3
after handed-over 20s human stops 101
after handed-over 31s human stops 102
after handed-over 31s human starts 102
at 10m round show
at 11m round resume
at 15m round report
until closed
expect guest 101 is stopped on pve1
expect guest 102 is stopped on pve1
expect guest 103 runs on pve3
expect paged about guest-stopped 2
expect never did installation on=pve2 before "round resume"
