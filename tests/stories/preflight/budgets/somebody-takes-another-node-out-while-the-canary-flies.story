# While the canary moves, before anything is held, a person puts another node into maintenance.
# The budget, which is asked again before the first mark is set: one node is out already, so this one waits.
# It would hurt if two nodes were out because the question had been asked a minute too early.

nodes 4
ceph 2
canary
soak 2m
vm 101 on pve2 ha
vm 102 on pve2 gib 32
vm 103 on pve2 gib 8
at 1m ask drain pve2 yes
after draining 5s human maintenance on pve3
after draining 10m status
after draining 20m human maintenance off pve3
after handed-over 1m ask abort "shown enough"
after handed-over 2m ask hands-off
until closed
expect never did maintenance_on before "maintenance off pve3"
expect did maintenance_on
