# Guest 100 serves the storage of two others, whose start order would put them before it.
# It is shut down after them all the same.
# After the cold start it is started first, and they follow when the storage is active.

nodes 3
channels oncall ops
cluster-stop allowed
shared nas kind nfs server truenas.example.org by guest 100
vm 100 on pve1 noboot
named 100 truenas
vm 101 on pve1 noboot
vm 102 on pve2
lies 101 on nas
lies 102 on nas
startup 101 order 1 takes 30
startup 102 order 2
at 10s ask cluster stop power-off
after cluster-stopped 1m power returns
after cluster-stopped 3m ask cluster start
until closed
expect did shutdown on=101 before did shutdown on=100
expect did start on=100 before did start on=101
expect did start on=101 before did start on=102
expect did start 3
expect never did disarm_ha
expect guests as before
