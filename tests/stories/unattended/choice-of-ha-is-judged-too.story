# HA would move a guest to pve2, where an interface takes its VLAN away.
# pitlane must wait for a person before it sets maintenance mode.
# Otherwise HA would cut the guest off.

nodes 3
channels oncall ops
monitor webhook
short-waits
soak 20s
interface all vmbr1 bonded
vm 101 on pve1 bridge vmbr1 ha
vm 301 on pve3
give 101 tag 210
interface pve2 bond0.210 vlan
at 1m reports pve1 fan "Fan 3" bad
until 20m
expect case 1 waits approval
expect warned target-at-risk risk=network
expect never migrate any from pve1
