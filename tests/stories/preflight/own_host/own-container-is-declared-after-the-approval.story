# An approved plan restarts a container. During the drain, the configuration says that pitlane runs in it.
# The approval does not cover that step, and the new verdict refuses the drain.
# Otherwise pitlane would stop itself in the middle of its work.

nodes 3
canary
vm 101 on pve2 gib 16
containers restart
ct 102 on pve2
at 1m ask drain pve2 yes
after draining 3s self guest 102
until 6m
expect journal arrived guest=101
expect waits self-on-node
expect never migrate 102
