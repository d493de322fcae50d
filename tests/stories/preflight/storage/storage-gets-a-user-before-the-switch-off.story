# No guest runs on the storage that pve1 serves, so it is drained.
# Then somebody starts one on another node.
# The node is not safe to power off until that guest is off again.

nodes 3
channels pager ops
shared tank kind nfs server pve1 by node pve1
vm 101 on pve1
stopped 102 on pve2
lies 102 on tank
at 10s ask drain pve1 yes
after handed-over 1m page pve1
after handed-over 2m human starts 102
after handed-over 3m page pve1
after handed-over 4m human stops 102
after handed-over 5m technician opens pve1
until 10m
expect shown unsafe after "human starts 102"
expect paged about node-serves-storage
