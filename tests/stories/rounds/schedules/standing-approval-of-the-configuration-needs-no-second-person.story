# Two people must approve, and a schedule in the configuration has a standing approval.
# Its rolling update drains and updates the node without asking anybody.
# The plan would otherwise be reported as approved, and then wait all night for a second person.

nodes 3
begins 2027-01-12T21:50:00Z
channels oncall ops
when nights UTC tue 22:00-05:00
rounds
when any
second-person
vm 101 on pve1
system all offers openssl 3.5.4-1
schedule "every: second Tuesday" "plan_ahead: 20m" "soak: 20s" "nodes: [pve1]" "standing_approval: {changes: [packages]}"
at 19m round expect finished 1 asked 0
until 20m
expect never waits round-approval
expect round 1 is finished
