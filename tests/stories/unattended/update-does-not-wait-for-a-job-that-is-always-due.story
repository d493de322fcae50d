# A backup job takes guests only on pve1, and runs every ten minutes.
# pitlane must update the node all the same.
# Otherwise the update would never begin.

nodes 3
begins 2027-01-12T21:35:00Z
channels oncall ops
soak 20s
when nights UTC tue 22:00-05:00
rounds
when any
vm 101 on pve1
job only pve1
job nightly planned */10
system all publishes kernel 7.0.14-2-pve
schedule "every: second Tuesday" "plan_ahead: 20m" "nodes: [pve1]" "soak: 20s" "standing_approval: {changes: [packages, kernel]}"
until 1h
expect never waits bound-job-due
expect round 1 is finished
