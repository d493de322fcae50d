# A scheduled update finds a pool with size 2 and min_size 1.
# pitlane must ask a person once, and then update the node without another question.
# Otherwise the standing approval would leave the pool with one copy, or each node would ask again.

nodes 3
ceph 2
begins 2027-01-12T21:35:00Z
channels oncall ops
soak 20s
when nights UTC tue 22:00-05:00
rounds
when any
pool rbd size 2 min 1
vm 101 on pve1
system all publishes kernel 7.0.14-2-pve
schedule "every: second Tuesday" "plan_ahead: 20m" "nodes: [pve1]" "soak: 20s" "standing_approval: {changes: [packages, kernel]}"
at 30m round approve
until 1h10m
expect never migrate any from pve1 before "round approve"
expect never waits approval
expect round 1 is finished
