# An HA guest is replicated to pve3 only, and has no HA rule.
# HA would choose the emptier pve1, and copy the disk whole.
# The drain is refused.

nodes 3
vm 101 on pve2 ha disk 200
replica 101 on pve3
vm 301 on pve3 ha
vm 302 on pve3 ha
at 1m flaps pve2 FAN3 times 3 every 60
until 10m
expect says "it has no replica of the guest"
expect guest 101 runs on pve2
expect never did anything
