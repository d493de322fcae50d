# The disk of pve2 fails shortly after the monitor has read it, and a fan then drains pve1, whose HA guest has a local disk.
# pitlane must read that disk again before it hands the guest to HA, and then ask a person.
# Otherwise HA could copy the only disk there, or the drain would wait without telling anybody.

nodes 3
channels oncall ops
monitor proxmox webhook
short-waits
vm 101 on pve1 disk 8 ha
at 1m hardware pve2 disk sda fails
at 6m reports pve1 fan "Fan 3" bad
until 20m
expect case 1 waits approval
expect never did anything
