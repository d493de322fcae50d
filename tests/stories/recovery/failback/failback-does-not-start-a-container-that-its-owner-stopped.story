# The owner stops a container just as its failback begins, and the migration fails.
# pitlane leaves it off, and pages nobody.
# It would hurt if every container that is off after a failed migration were started.

nodes 3
channels pager ops
recovery rate pbs 200
soak 10s
ct 101 on pve2
vm 102 on pve2
at 2m dies pve2
at 6m recovery begin pve2
at 6m recovery off pve2 X
at 7m recovery paste 101
at 7m recovery paste 102
at 10m boots pve2
at 12m ask done "changed the board"
at 17m spoil-move 101 aborted
at 18m recovery failback pve2
at 18m20s human stops 101
until 25m
expect never did start
expect never paged after 18m
expect guest 101 is stopped on pve1
expect guest 102 runs on pve2
