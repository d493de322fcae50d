# The first calls of a failback are lost.
# Then its guest is locked for longer than pitlane waits.
# The report names the lock, and does not blame the script.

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
at 21m restore call-lost 100
at 22m recovery failback pve2
at 23m lock 101 backup
until 30m
expect says "locked" after 26m
expect never migrate any
