# After the boot that ends a repair, the owner starts a VM that had been off and has no "Start at boot".
# pitlane must leave it running.
# Otherwise it would undo a person's decision.

nodes 3
channels oncall ops
short-waits
soak 20s
stopped 101 on pve1 disk 8 noboot
vm 102 on pve1
at 1m flaps pve1 FAN3 times 3 every 60
after handed-over 30s technician opens pve1
after handed-over 40s sensor pve1 FAN3 good
after handed-over 1m technician closes pve1
after handed-over 5m ask done
after proving 5s human starts 101
until closed
expect never did shutdown
expect guest 101 runs on pve1
