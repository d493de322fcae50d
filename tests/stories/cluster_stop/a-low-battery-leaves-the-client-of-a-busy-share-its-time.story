# The battery lasts three minutes. Guest 301 needs 115 s, and has its disk on a share of its own node.
# Ceph's other monitors are idle, but the guest does not need them.
# It is not forced, because `poweroff` would have left it its share.

nodes 3
cluster-stop allowed
ct 301 on pve3
ceph 1
shared tank kind nfs server 10.99.0.13 by node pve3
lies 301 on tank
startup 301 takes 115
at 10s ask cluster stop within 3m
until 5m
expect did shutdown on=301 before 15s
expect never did force_stop
expect no guest was harmed
