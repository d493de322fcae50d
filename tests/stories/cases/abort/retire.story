# The technician finds a burnt board: the node does not come back.
# Retire: noout and maintenance go, guests stay where they are and are told, the work order closes.
# It would hurt if Ceph never healed because a flag waited for a dead machine.

nodes 4
ceph 2
vm 101 on pve2 ha
vm 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after handed-over 3m ask retire "board looks burnt"
after handed-over 5m technician opens pve2
after handed-over 30m technician leaves pve2
after handed-over 38m ask abort "board burnt, no spare"
after handed-over 39m ask hands-off
after handed-over 40m ask retire "board burnt, no spare"
until closed
expect guest 101 runs on pve1
expect guest 102 runs on pve3
expect nothing held
