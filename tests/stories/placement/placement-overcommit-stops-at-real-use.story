# memory_overcommit is 4, so the configured sizes fit anywhere.
# But the other nodes really use 58 of 64 GiB, and the guest uses 16.
# No setting lifts that limit: the verdict is no.

nodes 3 gib 64
memory-overcommit 4
vm 101 on pve1 gib 16
vm 201 on pve2 gib 60
vm 301 on pve3 gib 60
give 101 use 16
give 201 use 56
give 301 use 56
at 1m ask drain pve1 yes
at 2m status
until 3m
expect case 1 waits no-target
expect never did anything
