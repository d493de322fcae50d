# The reboot is accepted, and the node runs on.
# The person who is called reboots it by hand.
# That counts: pitlane asks for no second reboot.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
system pve1 ignores-reboot
at 10s round begin "nodes: [pve1]" "back_within: 3m"
at 9m dies pve1
at 10m boots pve1
at 20m round resume
until closed
expect paged about reboot-ignored
expect did reboot 1
