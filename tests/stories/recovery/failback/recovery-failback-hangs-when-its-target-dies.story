# The repaired node dies again while a container is stopped for its migration back, and that migration hangs.
# pitlane stops waiting for it, and reports the container as down.
# It would hurt if the status said that nobody is needed.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
soak 10s
ct 101 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 8m boots pve2
at 10m ask done "changed the board"
at 13m recovery failback pve2
at 13m8s dies pve2
at 18m recovery needs pve1
until 19m
expect says "pve1 works, but a failback went wrong: 1 guest down" before 18m
