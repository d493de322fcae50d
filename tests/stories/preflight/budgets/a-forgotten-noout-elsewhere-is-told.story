# Somebody set noout on pve3 two hours ago and forgot it; pve3 runs with all its OSDs.
# The budget and the flags: pve3 does not count as out, and the warning names the command.
# It would hurt if pitlane waited for pve3 to be "back": it was never away.

nodes 4
ceph 2
ceph client
soak 2m
vm 101 on pve2 ha
at 30s human noout on pve3
at 2h flaps pve2 FAN3 times 3 every 60
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect warned noout-forgotten
expect never waits nodes-out
expect held noout on pve3
