# Four empty nodes lack a VLAN, a working bond, VLAN awareness or the MTU.
# Both guests go to the only node whose bridge carries them, although one port of its bond is down.
# It would hurt if they arrived cut off, or did not start.

nodes 6
soak 2m
containers restart
interface all vmbr1 bonded
interface all vmbr1 mtu 9000
vm 101 on pve1 bridge vmbr1
ct 102 on pve1 bridge vmbr1
vm 601 on pve6 gib 16
give 101 trunks 210,310
give 101 mtu 9000
give 102 tag 210
give 102 trunks 310
give 102 mtu 9000
interface pve2 vmbr1 vlans 100-199,310
interface pve3 bond0 down
interface pve4 vmbr1 vlans none
interface pve5 vmbr1 mtu 1500
interface pve6 ens1f0 down
at 1m ask drain pve1 yes
after handed-over 2m ask done
until closed
expect migrate any from pve1 2
expect migrate 101 to pve6 1
expect migrate 102 to pve6 1
