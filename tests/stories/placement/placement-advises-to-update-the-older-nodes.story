# A container has moved to the only newer node, and got an identity there.
# That node cannot be drained, and the remedy is to update the others.
# It would hurt if the operator were told to free memory.

nodes 3
containers restart
node pve3 runs 9.2.33
ct 101 on pve1
at 10s human moves 101 to pve3
at 5m ask drain pve3 yes
at 6m status
until 7m
expect case 1 waits no-target
expect says "update pve1: it runs Proxmox 9.2.11, older than 9.2.33"
expect never did anything
