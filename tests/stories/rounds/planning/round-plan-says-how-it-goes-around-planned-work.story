# A node has maintenance in two hours, and the update brings a new minor version of Proxmox.
# The plan says that the node follows its maintenance, that its VMs could not return, and that a named node is not passed.
# It would hurt if the plan promised an end before that maintenance.

nodes 3
rounds
vm 101 on pve1
system all offers pve-manager 9.3.1
at 0s ask plan pve1 in 2h for 1h yes
at 10s round plan
at 20s round plan "order: [pve1]"
until 1m
expect says "the node is updated after that maintenance" 2
expect says "cannot return from the newer Proxmox"
expect says "VMs and containers cannot go back from Proxmox 9.3.1"
