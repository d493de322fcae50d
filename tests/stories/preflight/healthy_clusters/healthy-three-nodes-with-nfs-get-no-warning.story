# Three nodes with an NFS server are healthy, and have HA, backups and room.
# The verdict is YES without a warning.
# The plan of a rolling update has none either.

nodes 3
shared nas kind nfs server 192.0.2.40
rounds
vm 101 on pve1 ha
lies 101 on nas
vm 102 on pve1
lies 102 on nas
vm 201 on pve2 ha
lies 201 on nas
vm 202 on pve2
lies 202 on nas
vm 301 on pve3 ha
lies 301 on nas
vm 302 on pve3
lies 302 on nas
system all offers kernel 7.0.14-2-pve
at 1m check pve1
at 1m check pve2
at 2m round plan "soak: 2m"
until 3m
expect shown yes 2
expect says "7.0.14-2-pve"
expect never warned anything
