# The helper refuses HA maintenance; a person asks for it by hand. Later the drain is called off.
# The debt: each of our tries was refused, so what is set now is the person's, and stays.
# It would hurt if pitlane ended a maintenance that it never began.

nodes 3
ceph 2
soak 2m
vm 101 on pve2 ha
vm 102 on pve2
at 30s spoil HelperMaintenance refused for 240
at 1m flaps pve2 FAN3 times 3 every 60
after draining 40s human maintenance on pve2
after handed-over 5m ask abort "wrong day"
after handed-over 6m ask hands-off
until 3h
expect never did maintenance_off
expect held maintenance on pve2
