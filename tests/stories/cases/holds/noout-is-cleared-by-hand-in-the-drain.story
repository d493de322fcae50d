# A colleague clears our noout in the middle of the drain, and again while the node is open.
# The hold: it is set again each time, because the node's OSDs will be, or are, down for the work.
# It would hurt if Ceph began to copy the whole host, or the page said safe while noout is gone.

nodes 3
ceph 2
soak 30m
channels pager mail
vm 101 on pve2 gib 64
at 1m flaps pve2 FAN3 times 3 every 60
after draining 20s human noout off pve2
# Ceph refuses the first attempt, so that noout is still missing when the page is read.
after handed-over 3m spoil CephNoout refused for 8
after handed-over 3m human noout off pve2
after handed-over 3m5s page pve2
after handed-over 5m technician opens pve2
after handed-over 9m human noout off pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect did noout_on 4
expect never shown safe
expect shown unsafe
