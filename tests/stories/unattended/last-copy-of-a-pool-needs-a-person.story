# A fan fails in mode act, and a pool has size 2 and min_size 1.
# pitlane must wait for a person, and drain the node after the approval.
# Otherwise one failing disk during the repair would lose data that nobody chose to risk.

nodes 3
ceph 2
channels oncall ops
monitor webhook
short-waits
soak 20s
pool rbd size 2 min 1
vm 101 on pve1
at 1m reports pve1 fan "Fan 3" bad
at 15m ask case 1 approve
until 25m
expect never migrate any from pve1 before journal approved
expect journal handed-over
