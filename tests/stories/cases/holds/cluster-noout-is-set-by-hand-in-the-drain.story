# A colleague sets noout for the whole cluster while our host's is held.
# The owner of a mark: theirs stays, ours goes when we are done.
# It would hurt if we cleared the other's flag, or left ours behind it.

nodes 3
ceph 2
soak 30m
vm 101 on pve2 gib 64
at 1m flaps pve2 FAN3 times 3 every 60
after draining 20s human flag noout on
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect did noout_off on=pve2 1
expect journal closed ending=returned
