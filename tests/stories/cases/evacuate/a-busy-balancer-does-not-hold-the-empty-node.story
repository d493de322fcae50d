# A balancer moves containers between other nodes, so that one of them is always shutting down.
# The drain waits only for the migration that ran when the node became empty. The node is safe once all have named their targets.
# It would hurt if the drain never ended, or a container arrived on a node that is being switched off.

nodes 4
vm 101 on pve2
ct 105 on pve3
ct 106 on pve3
ct 107 on pve3
startup 105 takes 60
startup 106 takes 90
startup 107 takes 90
at 10s ask drain pve2 yes
after draining 5s human moves 105 to pve4
at 1m human moves 106 to pve4
at 2m human moves 107 to pve4
at 2m20s page pve2
at 4m page pve2
until 5m
expect never journal handed-over before 75s
expect journal handed-over before 2m
expect shown unsafe before 3m
expect shown safe after 3m
