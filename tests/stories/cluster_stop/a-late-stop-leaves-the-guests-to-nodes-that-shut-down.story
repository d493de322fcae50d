# The service hangs when the battery runs low, and takes the order up only after the fallback has told the nodes.
# It then asks no guest and forces none, because the nodes are at work on them.
# A second shutdown task would keep the node from waiting for its guest.

nodes 3
cluster-stop allowed
vm 101 on pve1
vm 102 on pve1
startup 101 order 2 takes 40
startup 102 order 1 takes 65
at 19s pitlane dies for 36
at 20s battery is low within 3m
until 6m
expect journal cluster-stop-ordered
expect never did shutdown
expect node pve1 is off
expect node pve2 is off
expect node pve3 is off
expect no guest was harmed
