# Somebody disarmed HA for works on the network, and arms it again twenty minutes later.
# The check of HA: a disarmed HA moves nobody and starts nobody, so the node stays until it is armed.
# It would hurt if the node were emptied by hand and a second failure found HA asleep.

# Tests the check ha.
nodes 4
ceph 2
vm 101 on pve2 ha
at 30s human disarms
at 1m flaps pve2 FAN3 times 3 every 60
at 5m status
at 20m human arms
until 20m30s
expect waits ha-disarmed
expect never journal drain-begins before "human arms"
expect journal drain-begins
