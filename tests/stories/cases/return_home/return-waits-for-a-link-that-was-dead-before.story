# A bridge has no link before the drain or after it.
# Its guest returns when it has one.
# In the end nothing is held.

nodes 3
soak 1m
channels oncall ops
interface all vmbr1 bonded
vm 102 on pve1 bridge vmbr1 ha
interface pve1 ens1f0 unplugged
interface pve1 ens1f1 unplugged
at 10s ask drain pve1 yes
after handed-over 2m ask done
at 12m interface pve1 ens1f0 plugged
at 13m ask done
until closed
expect never migrate any to pve1 before 12m
expect guest 102 runs on pve1
expect nothing held
