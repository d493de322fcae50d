# Two VMs talk through a bridge without ports, and no node has room for both.
# pitlane must offer a plan that parts them, and wait for a person.
# Otherwise it would refuse a drain that a person may well accept.

nodes 3
channels oncall ops
monitor webhook
short-waits
soak 20s
interface all vmbr9 inner
vm 101 on pve1 gib 16 bridge vmbr9
vm 102 on pve1 gib 16 bridge vmbr9
vm 201 on pve2 gib 100
vm 301 on pve3 gib 100
at 1m reports pve1 fan "Fan 3" bad
until 20m
expect case 1 waits approval
expect warned target-at-risk risk=network
expect never migrate any from pve1
