# One of a guest's two storages is lost, and its node lives.
# The plan warns that the restore rolls the intact disk back too.
# It would hurt if that disk, which has the newest data, were offered for deletion.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
shared tank kind nfs server 10.50.0.99
vm 101 on pve2 disk 8
lies 101 on tank
at 6m storage tank dies on pve1 pve2 pve3
at 7m recovery plan pve2
at 8m recovery approve pve2
at 20m recovery home pve2
until 21m
expect says "but comes back with an older copy of it" before 8m
expect says "KEEP local-lvm:vm-101-disk-0"
