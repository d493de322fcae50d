# A cable is pulled just before the health checks end.
# The guest returns when it is plugged in.
# In the end nothing is held.

nodes 3
soak 80s
channels oncall ops
interface all vmbr1 bonded
vm 102 on pve1 bridge vmbr1 ha
at 10s ask drain pve1 yes
after handed-over 2m ask done
after handed-over 195s interface pve1 ens1f0 unplugged
at 12m interface pve1 ens1f0 plugged
until closed
expect never migrate any to pve1 before 12m
expect guest 102 runs on pve1
expect nothing held
