# An HA guest has a local disk that is larger than the free space of any other node.
# HA would try the migration again and again.
# The drain is refused, and the storage is named.

nodes 3
vm 101 on pve2 ha disk 600
at 1m flaps pve2 FAN3 times 3 every 60
until 10m
expect says "storage local-lvm is too full"
expect never did anything
