# A VM on shared storage still has a disabled replication job.
# The job's target has its old disks, and Proxmox refuses every other node, so the drain does not begin.
# It would hurt if the drain began and could not finish.

nodes 3
vm 301 on pve3
replicates 301 to pve2 behind 1d off
at 1m ask drain pve3 yes
until 5m
expect never journal drain-begins
expect says "only to the target of its replication job"
