# A restored guest starts, and stops again before it counts as recovered.
# Operators are paged.
# The retry only starts it, because the script adjusts no guest that it has started.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 6m58s human stops 101
at 11m recovery retry 101
at 14m recovery all-run pve2
until 15m
expect paged within 2m of "human stops"
expect guest 101 runs on pve1
