# HA tries to move its guest again and again, and it never moves.
# The watch on HA's guests: after three failed tries it is told once, with the reason out of the log, and the node is not handed over.
# It would hurt if the drain hung in silence, or each of HA's tries were news.

nodes 3
ceph 2
vm 101 on pve2 ha gib 8
vm 102 on pve2 ha
at 30s spoil-moves 101 times 500
at 1m flaps pve2 FAN3 times 3 every 60
after draining 10m status
after draining 15m ask abort "guest 101 has a CD image in its drive"
until closed
expect waits ha-stuck
expect never journal handed-over
