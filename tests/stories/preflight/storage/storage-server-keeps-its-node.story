# pve1 exports the storage under guests of all nodes.
# It may not leave, and the reason names the storage and the guests.
# When their disks lie elsewhere, it leaves with a warning.

# Tests the check storage.
nodes 3
shared tank kind nfs server 10.99.0.11 by node pve1
vm 101 on pve1
vm 102 on pve2
vm 103 on pve3
stopped 104 on pve3
lies 101 on tank
lies 102 on tank
lies 104 on tank
cd-image 103 on tank
at 10s ask drain pve1 yes
at 1m status
at 2m lies 101 on ceph-vm
at 2m human stops 102
at 5m status
at 6m cd-image 103 ejected
after handed-over 1m page pve1
until 12m
expect waits node-serves-storage
expect never journal drain-begins before "103 ejected"
expect journal drain-begins
