# A VM with a local disk has room only on a node whose system disk is failing.
# pitlane must ask, although the policy is in mode act, and move it after the approval.
# Otherwise it would either risk the data unasked, or keep the VM on a failing node for good.

nodes 3
channels oncall ops
monitor webhook
short-waits
soak 20s
vm 101 on pve1 gib 16 disk 8
vm 301 on pve3 gib 116
at 0s reports pve2 disk sda bad
at 1m reports pve1 fan "Fan 3" bad
at 20m ask case 2 approve
until 30m
expect warned target-at-risk risk=failing-disk
expect never migrate 101 to pve2 before journal approved
expect guest 101 runs on pve2
