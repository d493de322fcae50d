# Both cables of a bridge are unplugged on pve2, and one of two on pve3.
# Only the nodes' scripts show it.
# The guest moves to pve3.

nodes 3
interface all vmbr1 bonded
vm 101 on pve1 bridge vmbr1
vm 301 on pve3
interface pve2 ens1f0 unplugged
interface pve2 ens1f1 unplugged
interface pve3 ens1f0 unplugged
at 10s ask drain pve1 yes
until 5m
expect never migrate 101 to pve2
expect guest 101 runs on pve3
