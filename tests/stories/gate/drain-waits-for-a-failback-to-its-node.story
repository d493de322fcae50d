# A drain is ordered while a failback brings guests to the same node.
# The failback ends with its running migration, and then the drain is planned.
# It would hurt if a guest arrived on a node that was planned as empty.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
soak 2m
vm 101 on pve2
vm 102 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 12m boots pve2
at 14m ask done "changed the board"
at 22m recovery failback pve2
at 22m3s ask drain pve2 yes
until 30m
expect never journal outgrown
expect case 2 is handed-over
