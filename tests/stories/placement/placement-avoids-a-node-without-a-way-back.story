# A new, empty node runs a newer Proxmox, and the older nodes have room.
# The VM and the container go to the older nodes, and return.
# It would hurt if the emptiest node were chosen, and kept them.

nodes 4
soak 1m
containers restart
node pve4 runs 9.3.1
vm 101 on pve1 gib 16
vm 301 on pve3 gib 16
vm 201 on pve2
ct 202 on pve2
at 1m ask drain pve2 yes
after handed-over 1m ask done
until closed
expect never migrate 201 to pve4
expect never migrate 202 to pve4
expect never warned home-is-older
expect guest 201 runs on pve2
