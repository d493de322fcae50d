# Guest 102 has its disk on a share of pve3, and is last in the order of pve1, where another guest is slow.
# pve3 has no guests, so nothing keeps it on, and guest 102 is asked without waiting.
# That pve1 stays on as a Ceph monitor does not keep the share.

nodes 3
ceph 2
cluster-stop allowed
vm 101 on pve1 disk 2
vm 102 on pve1
shared tank kind nfs server 10.99.0.13 by node pve3
lies 102 on tank
startup 101 takes 150
startup 102 order 1
at 20s ask cluster stop within 3m
until 5m
expect did shutdown on=102 before did node_shutdown on=pve3
expect no guest was harmed
