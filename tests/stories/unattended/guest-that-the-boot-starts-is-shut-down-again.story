# After a fan's repair the node boots, and starts a VM that had been off.
# pitlane must shut that VM down again, and page nobody for it.
# Otherwise the case would close with a retired server running.

nodes 3
channels oncall ops
short-waits
soak 20s
stopped 101 on pve1 disk 8
vm 102 on pve1
at 1m flaps pve1 FAN3 times 3 every 60
after handed-over 30s technician opens pve1
after handed-over 40s sensor pve1 FAN3 good
after handed-over 1m technician closes pve1
after handed-over 5m ask done
until closed
expect never waits approval
expect journal started-by-boot guest=101
expect never paged
expect guests as before
