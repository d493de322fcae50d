# Guest 100 has the disk controller and serves the storage of two other guests.
# The policy allows to shut it down, and the node still may not leave.
# When both are off, it is shut down.

# Tests the check storage.
nodes 3
shared nas kind nfs server truenas.example.org by guest 100
vm 100 on pve1 device hostpci0
named 100 truenas
vm 101 on pve1
vm 102 on pve2
lies 101 on nas
lies 102 on nas
immovable shut-down
at 10s ask drain pve1 yes
at 1m status
at 2m human stops 101
at 2m human stops 102
until 6m
expect never did shutdown on=100 before "human stops 102"
expect did shutdown on=100
