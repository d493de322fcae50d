# On pve2 an interface takes the guests' VLAN away from their bridge, and pve3 has room.
# pitlane must move them to pve3 without a question.
# Otherwise a guest would run on without its network.

nodes 3
channels oncall ops
monitor webhook
short-waits
soak 20s
interface all vmbr1 bonded
vm 101 on pve1 bridge vmbr1
vm 102 on pve1 bridge vmbr1
give 101 tag 210
give 102 tag 210
interface pve2 bond0.210 vlan
at 1m reports pve1 fan "Fan 3" bad
until 20m
expect never migrate any to pve2
expect never waits approval
expect journal handed-over
