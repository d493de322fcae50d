# HA maintenance through the API is allowed, and pve2 is too old for it until it is upgraded during the work.
# The helper begins the maintenance, and the API ends it although the helper refuses by then.
# Otherwise a cluster with mixed versions could not be drained.

nodes 3
maintenance-api
soak 2m
node pve1 runs 9.3.0
vm 101 on pve2 ha
at 1m ask drain pve2 yes
after handed-over 1m spoil HelperMaintenance refused for 7200
after handed-over 8m node pve2 runs 9.3.0
after handed-over 5m technician opens pve2
after handed-over 10m technician closes pve2
after handed-over 13m ask done "firmware is new"
until closed
expect did maintenance_on 1
expect did maintenance_off 1
