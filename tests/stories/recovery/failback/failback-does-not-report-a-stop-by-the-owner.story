# The failback's job succeeds, and the container's owner stops it seconds later.
# Nobody is paged.
# It would hurt if a person's own stop opened an outage.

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
at 13m32s human stops 101
until 17m
expect never paged after 13m
expect guest 101 is stopped on pve2
