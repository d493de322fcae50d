# Three guests of pve1 serve storages: with a disk controller, from replicated disks, and from shared disks.
# Their users come back from a backup, with the data of the replica, and with all their data.
# HA would try to start the last user before its server, so it has no forecast.

nodes 3
recovery rate pbs 100
shared nas kind nfs server vm100 by guest 100
shared files kind nfs server vm110 by guest 110
shared share kind cifs server vm120 by guest 120
vm 100 on pve1 device hostpci0
vm 101 on pve1
vm 102 on pve2
vm 110 on pve1 disk 8
replicates 110 to pve2 behind 10m
vm 111 on pve1
vm 120 on pve1
vm 121 on pve1 ha
lies 101 on nas
lies 102 on nas
lies 111 on files
lies 121 on share
at 1m recovery cards
until 2m
expect says "101: restore from pbs"
expect says "121: HA starts it; back in unknown"
