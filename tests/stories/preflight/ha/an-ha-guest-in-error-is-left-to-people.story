# HA has given up on two guests of the node: one is down, one runs on.
# The verdict: HA moves neither; the one that runs keeps the node until a person has said the word to HA.
# It would hurt if the plan said that HA moves them, and the drain stood still.

# Tests the check ha-candidates.
nodes 3
soak 1m
stopped 101 on pve2 ha
vm 102 on pve2 ha
vm 103 on pve2 ha
ha gives-up 101
ha gives-up 102
at 10s ask drain pve2 yes
at 2m status
until 5m
expect case 1 waits ha-guest-in-error
expect never did anything
