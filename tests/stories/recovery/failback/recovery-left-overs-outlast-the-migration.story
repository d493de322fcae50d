# A restored container comes home, and its configuration cannot be read there for some minutes.
# Meanwhile nothing is called left over, because a new disk may have an old one's name.
# The plan says that the list will be back, so that nobody closes the recovery as done.

nodes 3
channels pager ops
recovery rate pbs 100
ct 101 on pve2 disk 8
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery paste 101 takes 1m
at 9m boots pve2
at 12m recovery home pve2
at 13m spoil PveGuest refused for 300
at 13m human moves 101 to pve2
at 15m recovery home pve2
at 20m recovery home pve2
until 21m
expect never says "local-lvm:vm-101-disk-0" after "human moves 101"
expect says "is listed again"
