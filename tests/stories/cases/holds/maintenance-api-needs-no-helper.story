# The cluster runs Proxmox VE 9.3, HA maintenance through the API is allowed, and there is no helper.
# The node with HA guests gets a YES, is drained and returns, although the answers to both requests are lost.
# Otherwise such a cluster would need root access by SSH, or a lost answer would leave the node in maintenance.

nodes 3
no-hand
maintenance-api
soak 2m
node pve1 runs 9.3.0
node pve2 runs 9.3.0
node pve3 runs 9.3.0
vm 101 on pve2 ha
vm 102 on pve2
at 20s check pve2
at 30s spoil PveMaintenance answer-lost times 2
at 1m ask drain pve2 yes
after handed-over 5m technician opens pve2
after handed-over 10m technician closes pve2
after handed-over 13m ask done "firmware is new"
until closed
expect shown yes
expect did maintenance_on 1
expect journal closed ending=returned
