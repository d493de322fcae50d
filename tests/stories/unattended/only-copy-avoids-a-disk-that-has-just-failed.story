# The disk of pve2 fails shortly after the monitor has read it, and a fan then drains pve1.
# pitlane must read that disk again before it copies a VM's only disk there, and choose pve3.
# Otherwise a fault would go unseen for up to half an hour.

nodes 3
channels oncall ops
monitor proxmox webhook
short-waits
vm 101 on pve1 disk 8
vm 301 on pve3 gib 32
at 1m hardware pve2 disk sda fails
at 6m reports pve1 fan "Fan 3" bad
until 20m
expect guest 101 runs on pve3
expect never migrate 101 to pve2
