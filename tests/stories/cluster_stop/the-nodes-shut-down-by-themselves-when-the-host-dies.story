# pitlane's host dies while it stops the cluster for a low battery.
# The nodes' own upsmon notices the silence, and shuts them down.
# The slow guest that pitlane has asked already keeps its time.

nodes 3
cluster-stop allowed
vm 101 on pve1
vm 201 on pve2 ha
startup 101 takes 115
at 20s battery is low within 3m
at 45s ups host dies
until 6m
expect did shutdown on=101
expect node pve1 is off
expect node pve2 is off
expect node pve3 is off
expect no guest was harmed
