# A node dies during the backup of a stopped VM, which Proxmox lists as running.
# The recovery starts only the guest that really ran.
# It would hurt if a VM that its owner keeps off were started.

nodes 3
channels pager ops
recovery rate pbs 100
restore-script
vm 101 on pve2
stopped 102 on pve2 noboot disk 8
replica 102 on pve3
at 5m backup 102 3000
at 25m dies pve2
at 28m recovery off pve2 X
at 29m recovery approve pve2
until 40m
expect guest 102 is stopped on pve3
