# HA brings a guest to a node whose maintenance mode is requested already.
# The drain follows HA's second move of that guest, and waits for it.
# It would hurt if the node were handed over with the guest on it.

nodes 3 gib 128
vm 101 on pve2 gib 32
vm 102 on pve2 ha
vm 103 on pve1 gib 32 ha
at 1m flaps pve2 FAN3 times 3 every 60
after draining 1s human moves 103 to pve2
until 20m
expect guest 103 runs on pve1
expect journal empty after journal arrived guest=103
expect never journal empty before journal arrived guest=103
