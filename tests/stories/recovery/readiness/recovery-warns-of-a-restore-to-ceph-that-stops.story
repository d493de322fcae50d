# A VM with a local disk can be restored only to a Ceph pool that stops when its node fails.
# Its recovery status names that storage.
# Otherwise it would be green, although the restore cannot write.

nodes 3 gib 64
vm 102 on pve1 gib 2
storage nas dies on pve3
disk 102 gib 4
storage local-lvm dies on pve2
storage local-lvm dies on pve3
ceph 2
pool rbd size 2 min 2
recovery rate pbs 100
at 30s recovery cards
until 1m
expect says "which stops while pve1 is off"
