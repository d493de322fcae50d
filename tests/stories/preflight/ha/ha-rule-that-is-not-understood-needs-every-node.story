# Proxmox's preconditions contradict what two guests' rules seem to say. The larger one would not fit on pve2.
# Each must then fit on every node: the larger gets a NO, and the smaller a YES with a warning.
# It would hurt if a change of Proxmox's rules sent a guest to a node that the verdict never looked at.

# Tests the check ha-candidates.
nodes 3
vm 101 on pve1 gib 60 ha
vm 201 on pve2 gib 99
vm 301 on pve3 gib 4 ha
strict large 101 on pve1 pve3
strict small 301 on pve1 pve3
ha contradicts 101 "rule large seems to block pve2, but Proxmox blocks pve3"
ha contradicts 301 "rule small seems to block pve2, but Proxmox blocks pve1"
at 1m check pve1
at 2m check pve3
until 3m
expect shown no before 2m
expect says "it may choose pve2, which is unfit"
expect shown yes after 90s
expect warned ha-rules-not-understood after 90s
