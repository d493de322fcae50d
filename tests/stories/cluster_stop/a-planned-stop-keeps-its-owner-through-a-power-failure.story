# alice has stopped the guests for planned work. Then the power fails, and the UPS has the nodes switched off.
# The stop is still hers too.
# Otherwise the boot of pitlane's host would start the guests in the middle of her work.

nodes 3
cluster-stop allowed
vm 101 on pve1
at 10s ask cluster stop as alice
at 3m ask cluster stop within 8m as ups
until 6m
expect node pve1 is off
expect stop is ordered by alice,ups
