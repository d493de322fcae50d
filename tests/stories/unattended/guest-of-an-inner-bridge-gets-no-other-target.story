# Two guests share a bridge without ports, and the migration of one fails again and again.
# pitlane must not send it to another node than its partner.
# Otherwise the two would lose each other, and the approval did not cover that.

nodes 3
channels oncall ops
monitor webhook
short-waits
soak 20s
interface all vmbr9 inner
vm 101 on pve1 bridge vmbr9
vm 102 on pve1 bridge vmbr9
at 30s spoil-move 101 aborted
at 31s spoil-move 101 aborted
at 32s spoil-move 101 aborted
at 33s spoil-move 101 aborted
at 1m reports pve1 fan "Fan 3" bad
at 5m ask case 1 approve
until 40m
expect migrate 102 to pve2
expect never migrate 101 to pve3
