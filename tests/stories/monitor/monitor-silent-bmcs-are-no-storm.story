# The management network fails, so no BMC answers. Then another monitoring system reports a fan.
# The limit of nodes with alerts: a BMC that does not answer says nothing about its server.
# It would hurt if a broken switch kept every real fault from being repaired.

nodes 5
ceph 1
bmc
monitor proxmox bmc webhook
short-waits
vm 101 on pve2 ha
at 1m bmc pve1 hangs
at 1m bmc pve2 hangs
at 1m bmc pve3 hangs
at 1m bmc pve4 hangs
at 1m bmc pve5 hangs
at 8m reports pve2 fan FAN3 bad
at 9m faults
until 14m
expect never waits many-alarm
expect journal handed-over
