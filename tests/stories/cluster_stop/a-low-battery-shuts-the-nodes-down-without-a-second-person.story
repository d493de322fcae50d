# The battery runs low, and no second person confirms the order.
# The recipe tells each node to shut down by itself.
# Otherwise the UPS would cut the power of running guests.

nodes 3
cluster-stop allowed
vm 101 on pve1
vm 201 on pve2 ha
at 5s second-person
at 20s battery is low within 3m
until 6m
expect did node_shutdown within 35s of "battery is low"
expect node pve1 is off
expect node pve2 is off
expect node pve3 is off
expect no guest was harmed
