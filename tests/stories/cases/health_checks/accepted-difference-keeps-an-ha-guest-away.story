# An operator accepts that pve1 has lost VLANs, although an HA guest needs one of them.
# The node is verified, but HA maintenance stays on.
# The guests return when the VLAN is back.

nodes 3
soak 1m
channels oncall ops
interface all vmbr1 bonded
vm 101 on pve1 bridge vmbr1
vm 102 on pve1 bridge vmbr1 ha
give 101 tag 210
give 102 tag 210
at-boot interface pve1 vmbr1 vlans 2-99
at 10s ask drain pve1 yes
after handed-over 10s shuts-down pve1
after handed-over 2m boots pve1
after handed-over 5m ask done
at 12m ask accept vmbr1-vlans "not needed"
at 18m interface pve1 vmbr1 vlans 2-4094
until closed
expect journal proved before "vlans 2-4094"
expect paged about return-waits
expect never migrate any to pve1 before "vlans 2-4094"
