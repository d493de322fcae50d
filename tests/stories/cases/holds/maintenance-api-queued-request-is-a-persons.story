# A person requests maintenance for the node a second before the drain begins; HA has not read the request yet.
# pitlane sees the queued request, makes none of its own, and leaves the maintenance on at the end.
# Otherwise pitlane would end a maintenance that a person began.

nodes 3
no-hand
maintenance-api
soak 2m
node pve1 runs 9.3.0
node pve2 runs 9.3.0
node pve3 runs 9.3.0
vm 101 on pve2 ha
at 61s human maintenance on pve2
at 62s ask drain pve2 yes
after handed-over 5m technician opens pve2
after handed-over 10m technician closes pve2
after handed-over 13m ask done "firmware is new"
until 1h
expect never did maintenance_on
expect held maintenance on pve2
