# pve2 does not run HA's daemons, which is no obstacle to draining a node without HA guests.
# An HA guest arrives on that node before its maintenance begins.
# The drain waits until the daemons run.

nodes 3
ceph 2
ha-never-ran pve2
vm 101 on pve1
vm 301 on pve3 ha
at 1m spoil HelperMaintenance unreachable for 180
at 2m ask drain pve1 yes
at 2m30s human moves 301 to pve1
at 10m service pve2 pve-ha-lrm runs
at 10m service pve2 pve-ha-crm runs
until 18m
expect waits ha-services-stopped
expect never migrate 301 to pve2 before 10m
expect case 1 is handed-over
