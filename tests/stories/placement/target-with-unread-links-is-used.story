# No node's script answers.
# The links of the targets are unknown.
# The drain goes on.

nodes 3
interface all vmbr1 bonded
vm 101 on pve1 bridge vmbr1
vm 301 on pve3
at 1s spoil HelperLinks unreachable for 600
at 10s ask drain pve1 yes
until 5m
expect journal handed-over
