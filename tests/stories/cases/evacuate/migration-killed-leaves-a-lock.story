# A migration is killed on the node and leaves its lock behind.
# The lock: it is told with the command that removes it, and the drain goes on when it is gone.
# It would hurt if pitlane hung without a word, or unlocked by itself what may still run.

nodes 3
ceph 2
vm 101 on pve2 gib 16
vm 102 on pve2
at 30s spoil-move 101 killed
at 1m flaps pve2 FAN3 times 3 every 60
after draining 5m status
after draining 10m unlock 101
after handed-over 5m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect waits guest-locked
expect never journal handed-over before "unlock 101"
expect journal handed-over
