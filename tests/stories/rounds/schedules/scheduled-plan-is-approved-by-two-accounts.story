# A schedule's plan needs two people, and both sign in with accounts of the same provider.
# The second approval counts: a schedule is no person that either of them could be.
# The second account would otherwise be refused, because it may belong to whoever started the rolling update.

nodes 3
begins 2027-01-12T21:50:00Z
channels oncall ops
when nights UTC tue 22:00-05:00
rounds
when any
second-person
system all offers openssl 3.5.4-1
schedule "every: second Tuesday" "plan_ahead: 20m" "soak: 20s" "nodes: [pve1]"
at 2m round by proxmox:ann@pve approve
at 3m round by proxmox:bob@pve approve
at 19m round expect finished 1 asked 2
until 20m
expect request 2 accepted
expect round 1 is finished
