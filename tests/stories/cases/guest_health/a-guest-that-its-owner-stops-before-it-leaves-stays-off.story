# The owner of a guest shuts it down while the drain has not come to it yet; then the drain is called off.
# The give-back: it shall be as its owner left it.
# It would hurt if pitlane started what somebody has just stopped.

nodes 3
ceph 2
vm 101 on pve2 gib 24
vm 102 on pve2 gib 24
vm 103 on pve2 gib 24
vm 104 on pve2 gib 24
at 10s ask drain pve2 yes
after draining 15s human stops 104
after draining 45s ask abort "not today"
until closed
expect guest 104 is stopped on pve2
expect never did start
expect migrate 104 to pve2
