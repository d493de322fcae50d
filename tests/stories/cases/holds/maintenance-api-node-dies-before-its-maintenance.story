# There is no helper, and the node dies in its drain before the API could put it into maintenance.
# The node is handed over; maintenance and noout are set when it is back, and undone after the health checks.
# Otherwise the missing maintenance would hold up the repair of a dead node.

nodes 4
ceph 2
no-hand
maintenance-api
soak 2m
node pve1 runs 9.3.0
node pve2 runs 9.3.0
node pve3 runs 9.3.0
node pve4 runs 9.3.0
vm 101 on pve2 ha
at 30s spoil PveMaintenance unreachable for 120
at 1m ask drain pve2 yes
after draining 30s dies pve2
after handed-over 10m boots pve2
after handed-over 20m ask done "new mainboard"
until 1h
expect journal handed-over before "boots pve2"
expect did maintenance_on after "boots pve2"
