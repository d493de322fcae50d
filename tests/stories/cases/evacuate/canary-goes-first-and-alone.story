# The policy wants a canary: the smallest running guest that HA does not manage.
# It moves first and alone, before HA is told anything; its first migration fails, and nothing else is touched meanwhile.
# Only when it has arrived does HA maintenance begin, and the others follow.

nodes 3
ceph 2
canary
vm 101 on pve2 ha
vm 102 on pve2 gib 8
vm 103 on pve2 gib 2
vm 104 on pve2 gib 4
at 30s spoil-move 103 aborted
at 1m flaps pve2 FAN3 times 3 every 60
until 10m
expect never did maintenance_on before journal arrived guest=103
expect did maintenance_on
expect never migrate 102 before journal arrived guest=103
