# Guest 301 has a disabled replication job to pve2, as after a recovery from its replica.
# The drain does not begin, and says what would be lost.
# It would hurt if a migration ran the job and overwrote the old disks.

nodes 3
vm 301 on pve3 disk 8
replicates 301 to pve2 behind 1d off
at 1m ask drain pve3 yes
until 5m
expect never did anything
expect says "overwrite the old disks"
