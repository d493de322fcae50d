# pitlane dies while packages are installed, while the node boots, and between two nodes.
# Each time it looks and goes on.
# Nothing runs twice.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1, pve2]"
after handed-over 10s pitlane dies for 70
after handed-over 100s pitlane dies for 90
after closed 0s pitlane dies for 60
until closed
expect did upgrade 2
expect did reboot 2
expect round 1 is finished
