# The link between two nodes fails, and pitlane reaches both.
# The confirmation that one is off is refused.
# The plan does not lower the expected votes.

nodes 2
recovery rate pbs 200
vm 101 on pve2
at 2m cut pve2 corosync
at 4m recovery off pve2 X
at 5m recovery commands pve2
until 6m
expect request 1 refused
