# Two of three nodes have a guest on Ceph that needs 115 of the 180 s.
# After `poweroff` they would keep Ceph alive, so they are not forced, and no node goes before them.
# The nodes are told as soon as both are off.

nodes 3
cluster-stop allowed
ceph 1
vm 101 on pve1
startup 101 takes 115
vm 201 on pve2
startup 201 takes 115
at 10s ask cluster stop within 3m
until 5m
expect never did force_stop
expect never did node_shutdown before 2m5s
expect no guest was harmed
