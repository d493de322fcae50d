# The failback's job succeeds, and the container stops seconds later.
# The operators are paged.
# It would hurt if the job's result were taken as proof that the container runs.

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
at 13m32s guest 101 crashes
until 17m
expect says "page to pager: pve2 works, but a failback went wrong: 1 guest down" after 13m
