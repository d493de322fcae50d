# A guest is hibernated: off, and locked as suspended until somebody wakes it.
# The verdict and the plan: it stays aboard, and nobody waits for its lock.
# It would hurt if the node waited for ever.

nodes 3
vm 101 on pve2
stopped 102 on pve2 lock suspended
at 1m flaps pve2 FAN3 times 3 every 60
until 4m
expect guest 102 is stopped on pve2
expect journal handed-over
