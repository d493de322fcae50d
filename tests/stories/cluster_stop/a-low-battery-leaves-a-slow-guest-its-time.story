# The battery lasts three minutes, and guest 201 needs 150 s.
# The other nodes go off in time, and its own node is told when it is off.
# No guest is forced.

nodes 3
cluster-stop allowed
vm 101 on pve1
vm 201 on pve2
startup 201 takes 150
vm 301 on pve3 ha
at 10s ask cluster stop within 3m
until 5m
expect did shutdown on=201 before 15s
expect did node_shutdown on=pve1 before did node_shutdown on=pve2
expect never did force_stop
expect no guest was harmed
