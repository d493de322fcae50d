# A node without HA's daemons rejoins the cluster while its drain is approved.
# The preflight checks: they wait for the daemons, although HA and the survey have not seen the node yet.
# It would hurt if HA maintenance were requested for a node that cannot enter it.

nodes 3
vm 101 on pve1 ha
vm 301 on pve3
ha-never-ran pve3
at 61s ask drain pve3 yes
at 64s cut pve3
at 306s uncut pve3
at 8m service pve3 pve-ha-lrm runs
at 8m service pve3 pve-ha-crm runs
until 11m
expect waits ha-services-stopped
expect never did maintenance_on before 8m
expect did maintenance_on
