# One of two nodes fails and returns, and the other is drained while the first one's work order is still open.
# That case is then aborted, so that both nodes are held, and neither would be asked about the cluster.
# pitlane asks one of them all the same, and both cases end.

nodes 2
recovery rate pbs 200
qdevice 1
soak 10s
vm 101 on pve1 gib 2 noboot
at 1m dies pve1
at 4m recovery begin pve1
at 5m boots pve1
at 7m ask drain pve2 yes
at 10m ask case 1 abort stuck
at 11m ask case 1 hands-off
at 12m ask case 2 done
at 14m human starts 101
until 20m
expect never waits cannot-see after 10m
expect case 1 is closed
expect case 2 is closed
