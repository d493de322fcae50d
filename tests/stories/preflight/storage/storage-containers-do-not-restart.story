# Two containers serve storages: one is known by its address, the other is declared and managed by HA.
# Both would restart to move.
# The node may not leave while guests of other nodes use their storages.

nodes 3
containers restart
shared files kind nfs server 10.50.0.9 by guest 100
shared share kind cifs server 10.50.0.10 by guest 110
served share by guest 110
ct 100 on pve1
ct 110 on pve1 ha
address 100 10.50.0.9
vm 102 on pve2
vm 103 on pve3
lies 102 on files
lies 103 on share
at 1m flaps pve1 FAN3 times 3 every 60
until 5m
expect case 1 waits guest-serves-storage
expect never did anything
