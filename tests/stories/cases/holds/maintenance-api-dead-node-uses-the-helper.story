# A node that the API put into maintenance never comes back and is retired. The helper is installed.
# The helper ends the maintenance, because the dead node cannot answer the call.
# Otherwise the case would wait for a person although pitlane can finish it.

nodes 4
maintenance-api
node pve1 runs 9.3.0
node pve2 runs 9.3.0
node pve3 runs 9.3.0
node pve4 runs 9.3.0
vm 101 on pve2 ha
at 30s spoil HelperMaintenance refused for 300
at 1m ask drain pve2 yes
after handed-over 1m dies pve2
after handed-over 10m ask abort "the board is dead"
after handed-over 11m ask hands-off
after handed-over 12m ask retire "the board is dead"
until closed
expect guest 101 runs on pve1
expect did maintenance_off 1
expect nothing held
