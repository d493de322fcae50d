# A node with a guest under HA and two others is drained, and each target has room for all of them.
# The others leave before HA has chosen a target. They return before HA has brought its guest back.
# It would hurt if every drain and every return stood still for two of HA's rounds.

nodes 3 gib 128
vm 101 on pve2 gib 4 ha
vm 102 on pve2 gib 4
vm 103 on pve2 gib 2
at 1m ask drain pve2 yes
after handed-over 1m ask done
until closed
expect journal leaves guest=102 before journal ha-moves
expect journal leaves guest=103 before journal ha-moves
expect journal goes-home guest=103 before journal maintenance-gone
expect guests as before
