# The reboot applies a staged change that drops the guests' VLAN, and Proxmox lists the same before and after.
# The node is compared with the other nodes.
# No guest returns until the VLAN is back.

nodes 3
soak 1m
channels oncall ops
interface all vmbr1 bonded
vm 101 on pve1 bridge vmbr1
vm 102 on pve1 bridge vmbr1 ha
give 101 tag 210
give 102 tag 210
staged interface pve1 vmbr1 vlans 2-99
at 10s ask drain pve1 yes
after handed-over 10s shuts-down pve1
after handed-over 2m boots pve1
after handed-over 5m ask done
at 15m interface pve1 vmbr1 vlans 2-4094
until closed
expect never journal proved before "vlans 2-4094"
expect never migrate any to pve1 before "vlans 2-4094"
expect paged about node-differs
expect journal compared-with-peers 1
