# A guest is restored to shared storage, on a node where the storage of its old disks is inactive.
# The guest runs there, and no outage of that node is reported.
# Otherwise operators would be asked to restore a running guest a second time.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 4
storage local-lvm dies on pve1
storage local-lvm dies on pve3
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
until 12m
expect guest 101 runs on pve1
expect journal outage-seen node=pve2
expect never journal outage-seen node=pve1
