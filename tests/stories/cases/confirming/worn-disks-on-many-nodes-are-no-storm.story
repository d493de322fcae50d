# Four of five nodes have a worn SSD, and a fan of the fifth stops.
# The verdict for that node is YES.
# Otherwise warnings that stand for months would block every repair, also those of the disks.

nodes 5
monitor proxmox
short-waits
vm 101 on pve1
at 0s hardware pve2 disk sda life 9
at 0s hardware pve3 disk sda life 9
at 0s hardware pve4 disk sda life 9
at 0s hardware pve5 disk sda life 9
at 3m alarm pve1 FAN3
at 4m check pve1
until 5m
expect shown yes
