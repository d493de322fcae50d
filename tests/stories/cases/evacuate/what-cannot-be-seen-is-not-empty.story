# While the node is drained, and again at each look at its page, one source of guest lists after the other is blind.
# "empty" and "safe to power off", which need every list: the cluster's, a second member's, the node's and HA's.
# It would hurt if a list that nobody could read were taken for an empty one.

nodes 3
ceph 2
vm 101 on pve2 ha
vm 102 on pve2
at 1m flaps pve2 FAN3 times 3 every 60
after draining 30s spoil PveNode unreachable for 120
after draining 150s spoil PveHa unreachable for 120
after draining 270s spoil PveSecond unreachable for 120
after draining 390s spoil PveFirst unreachable for 120
after handed-over 1m page pve2
after handed-over 2m spoil PveNode unreachable for 60
after handed-over 2m30s page pve2
after handed-over 4m spoil PveHa unreachable for 60
after handed-over 4m30s page pve2
after handed-over 6m spoil PveSecond unreachable for 60
after handed-over 6m30s page pve2
after handed-over 8m spoil PveFirst unreachable for 60
after handed-over 8m30s page pve2
after handed-over 10m page pve2
after handed-over 11m technician opens pve2
after handed-over 20m sensor pve2 FAN3 good
after handed-over 25m technician closes pve2
after handed-over 28m ask done "new fan"
until closed
expect never journal handed-over before 9m30s
expect journal handed-over
expect shown unsafe 4
