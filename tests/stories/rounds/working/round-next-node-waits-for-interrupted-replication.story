# A guest of pve2 is replicated to pve1, and a run fails while pve1 reboots.
# The drain of pve2 waits for Proxmox's retry, and nobody is told to repair the job.
# The rolling update finishes.

nodes 3
channels pager ops
rounds
vm 201 on pve2 disk 8
replica 201 on pve1
replica 201 runs */1
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1, pve2]" "order: [pve1]" "soak: 10s" "first: {nodes: 1, soak: 10s}"
until 1h
expect says "the maintenance of pve1 interrupted replication job"
expect never journal round-halted
expect round 1 is finished
expect never paged
expect never warned replication-ill
