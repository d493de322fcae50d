# A guest has current replicas on two nodes, and the newer one lies on a node with too few threads.
# Its card names the other replica.
# A few minutes of data weigh less than a guest that does not start.

nodes 3
recovery
node pve3 threads 4
vm 101 on pve1 cpus 8 disk 8
replicates 101 to pve2 behind 6m
replicates 101 to pve3 behind 2m
at 1m recovery cards
until 2m
expect says "101: start its replica on pve2"
