# Two HA guests with local disks may run only on pve2 and pve3.
# The storage of pve3 has room for either disk, but not for both.
# The drain is refused.

nodes 3
vm 101 on pve2 ha disk 300
vm 102 on pve2 ha disk 300
strict one 101 on pve2 pve3
strict two 102 on pve2 pve3
at 1m flaps pve2 FAN3 times 3 every 60
until 10m
expect says "storage local-lvm is too full"
expect never did anything
