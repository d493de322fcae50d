# The BMC accepts the command and still reports that the power is on: the order fails, and nothing is proved.
# Then the account lacks the privilege, which is reported at once.
# Later the server is off, and the BMC answers 409: the order is confirmed.

nodes 3
channels pager ops
bmc
recovery power pve2 5N81-4D2W
vm 101 on pve2
bmc pve2 serial 5N81-4D2W
bmc pve2 power-switch stuck
at 2m cut pve2 corosync
at 5m recovery power-off pve2
at 8m recovery commands pve2
at 9m bmc pve2 power-switch forbidden
at 9m recovery power-off pve2
at 10m bmc pve2 power-switch works
at 10m dies pve2
at 11m recovery power-off pve2
until 12m
expect never journal off-proved before "dies pve2"
expect journal off-proved
