# The replication of the VM that goes before HA's container fails while their home node is off.
# Maintenance stays on until Proxmox has retried the job and the VM is home.
# In the end nothing is held.

nodes 3
channels pager ops
rounds
vm 101 on pve1 disk 8
ct 102 on pve1 ha
replica 101 on pve2
replica 101 runs */1
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1]" "soak: 10s" "first: {nodes: 1, soak: 10s}"
until 1h
expect says "the maintenance of pve1 interrupted replication job"
expect did maintenance_off after journal home guest=101
expect round 1 is finished
expect guest 102 runs on pve1
expect nothing held
