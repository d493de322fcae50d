# A VM and a container are shut down from inside, long after their moves. No task of Proxmox shows that.
# They return stopped, and the operators are told.
# It would hurt if pitlane started a server that its owner has retired.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2
vm 102 on pve2
ct 201 on pve2
at 10s ask drain pve2 yes
after handed-over 15m guest 101 crashes
after handed-over 15m guest 201 crashes
after handed-over 20m ask done
until closed
expect never paged
expect never did start
expect told about stays-off-101
expect told about stays-off-201
expect guest 101 is stopped on pve2
expect guest 201 is stopped on pve2
expect guest 102 runs on pve2
