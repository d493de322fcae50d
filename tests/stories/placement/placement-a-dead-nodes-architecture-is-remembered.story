# A node with x86-64 dies, Proxmox stops showing its architecture, and the emptiest node has an ARM processor.
# The plan recovers the guest on the fuller node with x86-64.
# It would hurt if the operator moved the guest to a node that cannot run it.

nodes 3
recovery
node pve2 architecture aarch64
ct 101 on pve1
vm 301 on pve3 gib 64
at 1m dies pve1
at 30m recovery cards
until 31m
expect says "shared disks on pve3"
