# The boot disk of pve2 is worn, and its case waits for a person.
# That may take weeks, and needs no other node.
# A rolling update of pve1 goes on.

nodes 4
channels pager ops
soak 10s
monitor proxmox
rounds
system all offers kernel 7.0.14-2-pve
at 0s hardware pve2 disk sda life 9
at 12m round begin "nodes: [pve1]" "first: {soak: 0s}"
until 30m
expect journal closed case=2
