# A cluster without Ceph, without HA, and without the root helper.
# The verdict: what is declared absent is not applicable, never unknown; the drain needs no helper.
# It would hurt if half of all Proxmox clusters could not use this because they lack what they do not need.

nodes 3
no-hand
mode approve
vm 101 on pve2
vm 102 on pve2
at 1m ask drain pve2
at 2m verdict pve2
at 3m ask approve
after handed-over 5m technician opens pve2
after handed-over 25m technician closes pve2
after handed-over 28m ask done "firmware is new"
until closed
expect journal closed ending=returned
expect never did maintenance_on
