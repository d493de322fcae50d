# A PCI device was removed from a guest after its backup.
# On another node, that address may be the network card or the disk controller.
# The plan names the device, and the approval covers only the other guest.

nodes 3 gib 64
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
vm 102 on pve2 disk 8
changed 101 9d ago device hostpci0 added
changed 101 device hostpci0 removed
at 6m dies pve2
at 9m recovery off pve2 X
at 10m recovery approve pve2
at 14m recovery progress pve2
until 15m
expect says "with the settings of its backup, it uses hostpci0"
expect journal guest-recovered guest=102
expect journal recovery-execution kind=begun 1
