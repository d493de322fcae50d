# pve2 does not list its interfaces, and pve3 has room.
# pitlane must move the guests to pve3 without a question.
# Otherwise it would call a network good that it has not read.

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
interfaces pve2 unlisted
at 1m reports pve1 fan "Fan 3" bad
until 20m
expect never migrate any to pve2
expect never waits approval
expect journal handed-over
