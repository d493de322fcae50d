# A guest without local disks has a disabled replication job to the node from which it was drained.
# Only the recovery catalog lists that job. The guest does not return.
# It would hurt if the migration ran the job.

nodes 3
recovery
soak 10s
vm 101 on pve1 gib 32
containers restart
ct 301 on pve3
replicates 301 to pve3 behind 1d off
at 1m ask drain pve3 yes
at 25m ask done
until 30m
expect guest 301 runs on pve2
expect says "disabled replication job 301-0"
