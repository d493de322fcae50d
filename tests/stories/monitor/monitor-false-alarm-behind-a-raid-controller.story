# The BMC warns of a disk behind a RAID controller for a minute. Proxmox does not see that disk.
# Dismissing a false alarm: the BMC's reading of the bay is enough.
# It would hurt if the case stayed open for ever, because no list of Proxmox has the disk.

nodes 3
bmc
monitor proxmox bmc
short-waits
at 0s hardware pve2 bay "Bay 3" good
at 2m hardware pve2 bay "Bay 3" warning
at 3m hardware pve2 bay "Bay 3" good
until 16m
expect journal false-alarm
expect never did anything
