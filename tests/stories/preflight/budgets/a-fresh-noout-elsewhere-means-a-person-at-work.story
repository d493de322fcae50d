# A person sets noout on pve3 to switch it off in a moment; right then the fan of pve2 fails.
# The budget: a mark that appeared within the last hour counts as a node that is out.
# It would hurt if pve2 were drained while somebody switches pve3 off: two of three copies would be gone.

nodes 4
ceph 2
soak 2m
vm 101 on pve2 ha
at 30s human noout on pve3
at 1m flaps pve2 FAN3 times 3 every 60
at 20m human noout off pve3
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect waits nodes-out
expect never journal drain-begins before "noout off pve3"
expect journal drain-begins
