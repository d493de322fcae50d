# The guest's bridge has a link on no node.
# The guest loses nothing by its return.
# The health checks pass, and the guest returns.

nodes 3
soak 1m
interface all vmbr1 bonded
vm 101 on pve1 bridge vmbr1
interface all ens1f0 unplugged
interface all ens1f1 unplugged
at 10s ask drain pve1 yes
after handed-over 2m ask done
until 20m
expect migrate 101 from pve1
expect guest 101 runs on pve1
expect nothing held
