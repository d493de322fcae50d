# After the repair, every VM that migrates to the node hangs, although its task ends with OK.
# The return: one VM goes alone, and the case stays open and pages.
# It would hurt if all VMs hung and the node were called back in service.

nodes 3
channels oncall ops
soak 2m
vm 101 on pve2
vm 102 on pve2
vm 103 on pve2
vm 104 on pve2
at 1m ask drain pve2 yes
after handed-over 1m spoil-move 101 hung-at-target
after handed-over 1m spoil-move 102 hung-at-target
after handed-over 1m spoil-move 103 hung-at-target
after handed-over 1m spoil-move 104 hung-at-target
after handed-over 2m ask done
until 20m
expect journal goes-home 1
expect never journal closed
expect case 1 waits guest-down
expect says "QEMU reports the state internal-error"
