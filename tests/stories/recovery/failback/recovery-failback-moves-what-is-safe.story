# The node is repaired, and an operator orders the failback.
# The order is refused until the health checks have passed. Then the guests with shared and restored disks move back.
# The guest that runs from its replica stays, because its migration would overwrite the old disks.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
soak 2m
vm 101 on pve2
ct 102 on pve2 disk 8
vm 103 on pve2 disk 8
replica 103 on pve3
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 12m boots pve2
at 14m recovery failback pve2
at 14m ask done "changed the board"
at 22m recovery home pve2
at 22m recovery failback pve2 103
at 23m recovery failback pve2
at 31m recovery home pve2
until 32m
expect never migrate any before journal proved
expect never migrate 103
expect journal Failback kind=moved 2
