# Two guests that Proxmox refuses to move: one has a snapshot on a disk of the node, and one is a linked clone. A stopped one has a disc in its drive.
# The verdict: each is named with what would help, and no container restarts for a drain that cannot end.
# It would hurt if the others had left before the first of them failed.

nodes 3
containers restart
vm 101 on pve2 disk 8 snapshot before-upgrade
vm 102 on pve2 clone 9000
stopped 104 on pve2 cdrom local:iso/installer.iso
ct 201 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
at 5m status
until 6m
expect case 1 waits unmovable
expect never did anything
