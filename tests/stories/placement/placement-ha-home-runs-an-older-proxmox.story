# HA moves a VM from a node with Proxmox 8.4 to one with 9.
# The node is not upgraded.
# Maintenance is kept, because HA would migrate the VM back live.

nodes 3
channels pager ops
soak 1m
node pve2 runs 8.4.14
vm 202 on pve2 ha
at 1m ask drain pve2 yes
after handed-over 1m ask done
until 15m
expect warned home-is-older
expect never migrate 202 to pve2
expect held maintenance on pve2
