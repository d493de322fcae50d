# The case of a failed fan is cancelled, and the alert goes on firing.
# The fault opens no new case, but is listed, and the plan for another node warns of it.
# It would hurt if "not today" made a broken part vanish.

nodes 3
mode approve
vm 101 on pve3
at 0s alarm pve1 FAN3
at 12m ask abort later
at 14m faults
at 15m ask drain pve3
until 17m
expect cases 2
expect says "fan FAN3 of pve1 fires" after 13m
