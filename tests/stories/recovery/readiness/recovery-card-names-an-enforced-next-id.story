# The datacenter refuses every guest ID that was used before, and a guest has a local disk and a backup.
# Its card says beforehand that the option stands in the way of a restore.
# It would hurt if the operator learned that from a failed restore, while the guest is down.

nodes 3
recovery rate pbs 100
vm 101 on pve2 disk 20
next-id refuses used ids
at 30s recovery cards
until 1m
expect says "yellow 101: restore from pbs"
expect says "next-id has enforce=1"
