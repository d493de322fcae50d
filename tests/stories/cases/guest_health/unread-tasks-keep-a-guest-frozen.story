# A migration leaves a VM paused on its target.
# Then the failed task cannot be read.
# The VM does not count as running again.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2
at 30s spoil-move 101 paused-at-target
at 30s spoil PveStart refused for 900
at 1m ask drain pve2 yes
at 4m spoil PveNode unreachable for 120
until 8m
expect paged about frozen
expect never journal runs-again
