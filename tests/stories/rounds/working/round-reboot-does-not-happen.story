# The reboot is accepted, and the node runs on.
# That is not "back": a person is called, and the reboot is not repeated by itself.
# After `again` it reboots; nothing is installed twice.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system pve1 ignores-reboot
at 10s round begin "nodes: [pve1]" "back_within: 3m"
at 8m round show
at 9m system pve1 mended
at 9m round again pve1
until closed
expect did reboot 1 before "round again"
expect did reboot 2
expect did upgrade 1
