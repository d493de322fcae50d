# An HA VM gets a VLAN that its home does not carry.
# Maintenance stays on until it does.
# In the end nothing is held.

nodes 3
soak 1m
channels oncall ops
interface all vmbr1 bonded
vm 102 on pve1 bridge vmbr1 ha
interface pve1 vmbr1 vlans 2-99
at 10s ask drain pve1 yes
after handed-over 2m ask done
after handed-over 1m give 102 tag 210
at 12m interface pve1 vmbr1 vlans 2-299
until closed
expect never migrate any to pve1 before 12m
expect guest 102 runs on pve1
expect nothing held
