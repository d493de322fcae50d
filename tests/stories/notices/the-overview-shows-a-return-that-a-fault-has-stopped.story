# The fan fails again while the guests return, so the operator is paged and the node is drained again.
# The overview: it says that the node is not repaired, and names the operator.
# It would hurt if the person who was paged found a routine drain for which nobody is needed.

nodes 3
vm 102 on pve2 gib 24
vm 103 on pve2 gib 24
channels pager ops
soak 10s
at 1m ask drain pve2 yes
after handed-over 3m ask done "new fan"
after giving-back 15s alarm pve2 FAN3
after giving-back 30s concerns
until 20m
expect paged about return-stopped
expect says "for an operator: pve2: the return to service stops"
