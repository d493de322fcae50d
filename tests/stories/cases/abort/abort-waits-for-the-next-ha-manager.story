# HA's manager is cut off before it reads the request for maintenance, and the drain is aborted.
# The case waits for the next manager, and then ends the maintenance.
# It would hurt if the maintenance began after the case had closed.

nodes 5
channels pager ops
vm 201 on pve2 ha
at 63s ask drain pve4 yes
at 65s cut pve1 corosync
at 67s ask abort later
at 9m uncut pve1
until 15m
expect did maintenance_off
expect case 1 is closed
