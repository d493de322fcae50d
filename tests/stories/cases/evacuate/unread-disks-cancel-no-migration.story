# A VM with a large local disk migrates home.
# Its configuration cannot be read for a while.
# The migration is not cancelled by the time limit of a guest without disks.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2 disk 480
at 1m ask drain pve2 yes
after handed-over 1m ask done
after giving-back 1m spoil PveGuest refused for 1200
until closed
expect never journal move-cancelled
expect did migrate 2
