# Proxmox refuses pitlane's request for maintenance, the helper is installed, and then a person sets the maintenance.
# The refusal is shown with its reason, the helper is not used to get around it, and the person's maintenance stays.
# Otherwise pitlane would force a request that HA ignores, or end a maintenance that it did not begin.

nodes 3
maintenance-api
soak 2m
node pve1 runs 9.3.0
node pve2 runs 9.3.0
node pve3 runs 9.3.0
vm 101 on pve2 ha
at 30s spoil PveMaintenance refused for 600
at 1m ask drain pve2 yes
after draining 2m human maintenance on pve2
after handed-over 5m technician opens pve2
after handed-over 10m technician closes pve2
after handed-over 13m ask done "firmware is new"
until 1h
expect never did maintenance_on
expect held maintenance on pve2
