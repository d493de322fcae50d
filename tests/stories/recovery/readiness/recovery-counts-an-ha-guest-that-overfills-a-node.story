# The only other node has room for a small container, but not for the VM that HA would start there first.
# The recovery status of the container is red too.
# Otherwise it would be promised memory that the VM takes.

nodes 2 gib 64
qdevice 1
recovery
vm 101 on pve1 gib 14 ha
ct 102 on pve1 gib 2
node pve2 uses 56
at 30s recovery cards
until 1m
expect says "red 102"
