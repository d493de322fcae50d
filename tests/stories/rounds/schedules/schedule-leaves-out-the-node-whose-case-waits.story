# The first node's case is open and waits for its verdict when the operator takes that node out of the schedule.
# The case closes, and the rolling update is planned again without that node.
# The node would otherwise be updated as soon as its verdict allows it.

nodes 3
begins 2027-01-12T21:50:00Z
channels oncall ops
when nights UTC tue 22:00-05:00
rounds
when any
system all offers openssl 3.5.4-1
schedule "every: second Tuesday" "plan_ahead: 20m" "soak: 20s" "nodes: [pve1, pve2]" "standing_approval: {changes: [packages]}"
at 5m shuts-down pve3
at 12m schedule configure "every: second Tuesday" "plan_ahead: 20m" "soak: 20s" "nodes: [pve2]" "standing_approval: {changes: [packages]}"
at 14m boots pve3
until 25m
expect never journal drain-begins case=1
expect never did upgrade on=pve1
