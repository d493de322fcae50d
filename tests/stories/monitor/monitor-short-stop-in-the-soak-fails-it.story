# A fan was reported as repaired, and stops again for five seconds during the soak. No poll sees its alert firing.
# The health checks: an alert that began and ended between two polls fails them.
# It would hurt if the node got its guests back with the fault for which it was drained.

nodes 3
bmc
monitor bmc
soak 5m
vm 101 on pve2 ha
at 2m30s hardware pve2 fan FAN3 stopped 3 times
after handed-over 1m ask done "cleaned FAN3"
after proving 2m hardware pve2 fan FAN3 stopped 1 times
after handed-over-2 1m ask done "replaced FAN3"
until 19m
expect journal proof-broken
expect never journal proved before "replaced FAN3"
expect journal proved
