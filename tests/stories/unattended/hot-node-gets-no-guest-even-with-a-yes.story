# A processor of pve2 is too hot, and HA would move a guest of pve1 there.
# pitlane must refuse the drain of pve1.
# Otherwise an approval could send guests to a node that is about to fail.

nodes 3
channels oncall ops
monitor webhook
short-waits
soak 20s
mode approve
vm 101 on pve1 ha
vm 301 on pve3
at 0s reports pve2 temperature CPU1 bad
at 1m ask drain pve1 yes
until 4m
expect waits ha-no-candidate
expect never migrate any from pve1
