# Two VMs talk through a bridge without ports, and their node's fan fails.
# pitlane must ask a person, and then move both to the same node.
# Otherwise each would be cut off from the other.

nodes 3
channels oncall ops
monitor webhook
short-waits
soak 20s
interface all vmbr9 inner
vm 101 on pve1 bridge vmbr9
vm 102 on pve1 bridge vmbr9
at 1m reports pve1 fan "Fan 3" bad
at 15m ask case 1 approve
until 25m
expect never migrate any from pve1 before journal approved
expect guest 101 runs on pve2
expect guest 102 runs on pve2
