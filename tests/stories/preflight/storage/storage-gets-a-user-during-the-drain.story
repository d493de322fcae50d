# The container that serves a storage waits for its turn to move.
# Meanwhile somebody starts a guest on that storage.
# The drain waits, and goes on when that guest is off again.

nodes 3
channels pager ops
canary
shared files kind nfs server ct100 by guest 100
ct 100 on pve1
vm 101 on pve1 gib 32
stopped 102 on pve2
lies 102 on files
at 10s ask drain pve1 yes
after draining 2s human starts 102
at 5m human stops 102
until 8m
expect never migrate 100 before "human stops 102"
expect migrate 100
