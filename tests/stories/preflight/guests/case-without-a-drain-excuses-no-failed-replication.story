# A case is aborted before its drain, and a replication job fails because its target is dead.
# The verdict: it says that the guest cannot move.
# It would hurt if a maintenance that never began were blamed for the failure.

nodes 3
vm 101 on pve1 gib 2 disk 2
replica 101 on pve2
replica 101 runs */5
at 1m ask pause drill
at 2m ask drain pve1
at 332s dies pve2
at 516s ask abort later
at 14m check pve1
until 15m
expect says "guest 101 cannot move"
