# A fan fails on a node whose VM has a local disk, and a disk of pve2 that carries only an OSD is failing.
# pitlane must move the VM to pve2 without a question.
# Otherwise every failing OSD would hold up the drains of the cluster.

nodes 3
ceph 2
channels oncall ops
monitor webhook
short-waits
soak 20s
mode approve for disk
vm 101 on pve1 gib 16 disk 8
vm 301 on pve3 gib 116
at 0s reports pve2 disk sdb bad
at 1m reports pve1 fan "Fan 3" bad
until 25m
expect never warned target-at-risk
expect guest 101 runs on pve2
