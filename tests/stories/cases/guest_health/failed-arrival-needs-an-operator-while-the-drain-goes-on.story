# One VM crashes at the end of its migration, and the others go on to another target.
# The operator is paged, and the assessment shows that page while the guests move.
# It would hurt if whoever is woken read that there is nothing to do.

nodes 3
channels oncall ops
vm 101 on pve2 gib 2
vm 102 on pve2 gib 40
at 30s spoil-move 101 stopped-at-target
at 1m ask drain pve2 yes
at 80s concerns
until 5m
expect paged about arrival-failed-101
expect says "for an operator: pve2: guest 101 did not arrive running"
