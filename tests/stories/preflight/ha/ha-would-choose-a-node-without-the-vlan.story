# HA would put its guest on a node whose bridge drops its VLAN.
# The recovery status is yellow, and the drain waits until the VLAN is added.
# It would hurt if the guest ran on, cut off.

nodes 3
recovery rate pbs 100
interface all vmbr1 bonded
interface pve2 vmbr1 vlans 2-99
vm 101 on pve1 bridge vmbr1 ha
give 101 tag 210
vm 301 on pve3 ha
at 1m recovery cards
at 2m ask drain pve1 yes
at 5m interface pve2 vmbr1 vlans 2-299
until 10m
expect says "yellow 101"
expect waits ha-no-candidate
expect never migrate 101 before 5m
expect guest 101 runs on pve2
expect says "but pve2 does not carry VLAN 210"
