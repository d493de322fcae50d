# A fan fails under pitlane's container, which HA manages. The policy allows containers to restart.
# The drain waits, and names the command that moves the container. Once somebody has moved it, the drain goes on.
# Otherwise pitlane would restart itself in the middle of its work.

# Tests the check self.
nodes 3
ceph 2
channels pager ops
containers restart
vm 101 on pve2
ct 102 on pve2 ha
self guest 102
at 1m flaps pve2 FAN3 times 3 every 60
at 5m status
at 10m human moves 102 to pve3
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect guest 102 runs on pve3
expect waits self-on-node
expect says "ha-manager migrate ct:102 pve1"
expect never did anything before "human moves 102"
