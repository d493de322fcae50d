# pitlane is paused during a failback, before the first migration has reached its node.
# An operator stops the failback, so that migration is cancelled after the pause.
# A later order for one guest moves only that guest.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
soak 2m
vm 101 on pve2
vm 102 on pve2
vm 103 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 12m boots pve2
at 14m ask done "changed the board"
at 22m recovery failback pve2
at 22m1s ask pause "a look"
at 26m recovery stop pve2
at 27m ask resume
at 29m recovery failback pve2 103
at 33m recovery home pve2
until 34m
expect migrate any 1
expect guest 103 runs on pve2
