# pitlane dies for a day as a failback begins.
# It then calls the rest of the failback off.
# It would hurt if guests migrated at a time that nobody had chosen.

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
at 22m2s pitlane dies for 72000
until 20h40m
expect journal Failback kind=called-off
expect never did restore_job after 1h
