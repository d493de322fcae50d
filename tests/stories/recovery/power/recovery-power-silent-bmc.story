# The BMC does not answer, so the order waits and then fails; a BMC that answers later gets no command.
# A second order waits too, and the node returns meanwhile.
# That order fails as well, and the node stays on.

nodes 3
channels pager ops
bmc
recovery power pve2 5N81-4D2W
vm 101 on pve2
bmc pve2 serial 5N81-4D2W
at 1m bmc pve2 hangs
at 2m cut pve2 corosync
at 5m recovery power-off pve2
at 9m bmc pve2 answers
at 10m bmc pve2 hangs
at 11m recovery power-off pve2
at 12m uncut pve2
at 13m bmc pve2 answers
until 15m
expect never did power_off
