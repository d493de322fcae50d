# Memory is overcommitted. A large VM is started a second before the drain, so the cluster's list has no figure for its use.
# pitlane must not send it to a node that has room only for its share.
# It would hurt if the missing figure counted as zero, and the target ran out of memory.

nodes 2 gib 64
qdevice 1
memory-overcommit 3
vm 101 on pve1 gib 60
give 101 use 48
vm 201 on pve2 gib 24
give 201 use 20
at 1s human stops 201
at 61s human starts 201
at 64s ask drain pve2 yes
until 5m
expect never migrate 201 to pve1
expect guest 201 runs on pve2
