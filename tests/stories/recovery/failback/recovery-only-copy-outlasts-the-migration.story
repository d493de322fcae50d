# A container is moved without a mount point that is in no backup, and migrates home. Its configuration is read there a little later.
# The way home names the only copy meanwhile, too.
# It would hurt if the list looked done, and were closed before anybody had attached the disk.

nodes 3
channels pager ops
recovery rate pbs 100
ct 101 on pve2
config 101 shared-root
config 101 disk mp0 gib 8
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery paste 101
at 9m boots pve2
at 13m spoil PveGuest refused for 300
at 13m recovery go-home 101
at 15m recovery home pve2
at 20m recovery go-home 101
until 21m
expect says "KEEP local-lvm:vm-101-disk-0" after "go-home 101"
