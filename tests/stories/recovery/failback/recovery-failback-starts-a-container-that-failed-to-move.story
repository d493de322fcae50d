# A container was recovered by pasted commands, and its migration back fails after its shutdown.
# pitlane starts it where it is, and goes on with the next guest.
# It would hurt if the container stayed down, or were stopped for a second try.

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
until 25m
expect guest 101 runs on pve1
expect guest 102 runs on pve2
expect journal Failback kind=failed 1
