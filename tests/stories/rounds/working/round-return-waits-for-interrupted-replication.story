# A guest is replicated every minute, and a run fails while its home node reboots.
# The return waits for Proxmox's retry.
# The guest goes home, and the rolling update finishes.

nodes 3
channels pager ops
rounds
vm 101 on pve1 disk 8
replica 101 on pve2
replica 101 runs */1
system all offers kernel 7.0.14-2-pve
at 10s round begin "nodes: [pve1, pve2]" "order: [pve2]" "soak: 10s" "first: {nodes: 1, soak: 10s}"
until 1h
expect says "the maintenance of pve1 interrupted replication job"
expect never journal round-halted
expect round 1 is finished
expect guest 101 runs on pve1
