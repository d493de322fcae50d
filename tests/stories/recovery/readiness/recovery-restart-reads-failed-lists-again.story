# The backups cannot be listed. The cause is fixed, and pitlane is restarted long before its next reading is due.
# The restarted pitlane lists the backups at once.
# It would hurt if the old error stayed for a quarter of an hour: the operator would think that the fix is wrong.

nodes 3
recovery rate pbs 100
vm 101 on pve2 disk 8
store pbs kind pbs server 10.99.9.1 hangs
at 1m recovery cards
at 2m estate store pbs answers
at 3m pitlane dies for 5
at 4m recovery cards
until 5m
expect says "yellow 101" before 2m
expect says "green 101" after 4m
