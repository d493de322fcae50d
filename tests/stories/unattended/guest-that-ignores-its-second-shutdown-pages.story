# A VM that had been off is started by its node's boot, and ignores every shutdown.
# pitlane must page, and keep the case open until the VM is off.
# Otherwise the case would close as if nothing were left to undo.

nodes 3
channels oncall ops
short-waits
soak 20s
stopped 101 on pve1 disk 8 deaf
at 1m flaps pve1 FAN3 times 3 every 60
after handed-over 30s technician opens pve1
after handed-over 40s sensor pve1 FAN3 good
after handed-over 1m technician closes pve1
after handed-over 5m ask done
until 40m
expect case 1 waits started-by-boot
expect paged about started-by-boot-101
