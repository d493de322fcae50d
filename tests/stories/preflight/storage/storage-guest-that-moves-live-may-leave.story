# Two virtual machines serve storages, one of them under HA.
# Both move live, so their users notice nothing.
# The node is drained.

nodes 3
shared nas kind nfs server vm100 by guest 100
shared share kind cifs server vm110 by guest 110
vm 100 on pve1
vm 110 on pve1 ha
vm 102 on pve2
vm 103 on pve3
lies 102 on nas
lies 103 on share
at 10s ask drain pve1 yes
after handed-over 1m page pve1
until 6m
expect never did shutdown
expect shown safe
