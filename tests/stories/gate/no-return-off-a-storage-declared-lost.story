# A drained guest's storage on its temporary node is declared lost, and then the repair ends.
# The guest stays for its recovery.
# It would hurt if its damaged disks were migrated home and no restore were offered.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
size pve1 gib 512
soak 1m
vm 101 on pve2 disk 8
at 10s ask drain pve2 yes
at 10m ask done
at 10m20s recovery begin pve1 local-lvm
at 16m recovery plan pve1
until 17m
expect never migrate 101 to pve2
expect journal stays-away guest=101
expect guest 101 runs on pve1
