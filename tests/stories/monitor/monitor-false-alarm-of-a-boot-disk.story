# A boot disk has a pending sector for a few minutes, until it is written again.
# The false alarm: the monitor's good reading dismisses it, although the disk has no OSD.
# It would hurt if the case stayed open for ever over a disk that is healthy.

nodes 3
ceph 2
monitor proxmox
short-waits
soak 1m
vm 101 on pve2 ha
at 0s hardware pve2 disk sda pending 1
at 1m hardware pve2 disk sda recovers
until closed
expect journal false-alarm
expect never did anything
