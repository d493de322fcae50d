# Container 301 has a disabled replication job to pve1, which has the most free memory.
# It is copied to pve2 instead.
# It would hurt if a migration ran the job and overwrote the old disks.

nodes 3
vm 201 on pve2 gib 32
ct 301 on pve3 disk 8
replicates 301 to pve1 behind 1d off
at 1m ask drain pve3 yes
until 10m
expect guest 301 runs on pve2
