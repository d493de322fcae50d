# A replication job fails while its target is in maintenance, and the target dies soon after its return.
# The guest's node may not leave, and the reason is the interrupted job, which only the store can know.
# It would hurt if the guest were moved to a replica that is not up to date.

nodes 5
channels pager ops
soak 10s
ct 101 on pve1 gib 4
vm 952 on pve3 gib 2 disk 2
replica 952 on pve1
replica 952 runs */5
short-waits
at 61s ask drain pve1 yes
at 176s ask case 1 done
at 273s dies pve1
at 7m check pve3
until 8m
expect shown no
expect says "interrupted replication job 952-0"
