# pve1 is dead when its case opens, and boots with a bond down before its description is saved.
# It is compared with the other nodes, and the journal says so.
# Its bridge has to work before it is verified.

nodes 3
soak 1m
channels oncall ops
interface all vmbr1 bonded
vm 101 on pve1 ha
at-boot interface pve1 bond0 down
at 10s dies pve1
at 5m ask drain pve1 yes
at 8m boots pve1
after handed-over 5m ask done
after proving 5m interface pve1 bond0 up
after proving 6m ask done
until 30m
expect journal compared-with-peers 1
expect never journal proved before "bond0 up"
expect journal proved
expect journal proof-broken
