# SSH to the node breaks for long during the installation.
# The on-call person is paged without any advice about kernels or booting, and the result is read when SSH is back.
# The page for a node that does not return from its reboot would send somebody to its console.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
at 10s round begin "in_place: true" "nodes: [pve1]" "back_within: 2m"
after handed-over 10s spoil WorkLook refused for 300
at 10m round resume
until closed
expect paged about work-hangs
expect paged 1
expect did installation 1
