# A target dies while a guest is on its way to it.
# The drain: it begins nothing while a second node is down, and the guest that did not get across stays and leaves later.
# It would hurt if a guest were counted as moved, sent to a dead machine, or lost from the list of those that go home.

nodes 4 gib 256
ceph 2
soak 30m
channels pager mail
vm 101 on pve2 gib 64
vm 102 on pve2 gib 64
vm 103 on pve2 gib 64
vm 104 on pve2 gib 8
at 1m flaps pve2 FAN3 times 3 every 60
after draining 20s dies pve1
after draining 10m boots pve1
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect never did migrate after "dies pve1" before "boots pve1"
expect journal closed ending=returned
