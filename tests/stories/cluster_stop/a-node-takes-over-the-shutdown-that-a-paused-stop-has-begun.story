# A stop for a low battery is paused while a slow guest shuts down.
# The fallback cancels pitlane's task for that guest before it tells the nodes, so that the guest's node waits for it.
# Otherwise the node would go off under the guest.

nodes 3
cluster-stop allowed
vm 101 on pve1
vm 201 on pve2 ha
startup 101 takes 115
at 20s battery is low within 3m
at 50s ask pause freeze
until 6m
expect did cancel_task 1
expect node pve1 is off
expect node pve2 is off
expect node pve3 is off
expect no guest was harmed
