# BMCs are read through their nodes. One node has no BMC, one lacks the package, one has an old helper, and one is off for 20 minutes.
# The monitor: they are not watched, and only the BMC that hangs on a running node is silent.
# It would hurt if every server that is off or has no BMC raised an alert.

nodes 5
bmc
monitor proxmox in-band
vm 101 on pve5
at 0s hardware pve1 in-band no-device
at 0s hardware pve2 in-band no-package
at 0s hardware pve3 in-band old-helper
at 3m dies pve4
at 4m hardware pve4 log has fan FAN1 critical
at 20m faults
at 23m boots pve4
at 30m bmc pve5 hangs
at 38m faults
until 40m
expect says "(faults: none)"
expect says "(faults: bmc connection of pve5 fires, alerts: monitor 1)"
expect never journal alarm-opened
