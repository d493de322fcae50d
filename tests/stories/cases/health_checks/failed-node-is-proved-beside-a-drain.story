# A node dies during another node's drain and comes back. The helper refuses its HA maintenance, because the drained node has one.
# Its health checks run all the same, and then the drain goes on.
# It would hurt if each case waited for the other for ever.

nodes 5
channels pager ops
soak 1m
recovery rate pbs 200
restore-script
vm 101 on pve1 ha
vm 301 on pve3
vm 501 on pve5
at 62s ask drain pve3 yes
at 63s dies pve5
at 4m recovery off pve5 X
at 5m recovery approve pve5
at 8m boots pve5
at 11m ask case 2 done
until 25m
expect says "in maintenance already: pve3"
expect case 2 is closed
expect case 1 is handed-over
