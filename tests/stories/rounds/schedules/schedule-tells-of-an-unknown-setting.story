# A standing approval covers an update, and a guest has a setting that pitlane does not know.
# The update runs without a person.
# The operators are told when the drain of that node begins.

nodes 3
begins 2027-01-12T21:35:00Z
channels oncall ops
soak 20s
when nights UTC tue 22:00-05:00
rounds
vm 101 on pve1
give 101 setting accelerator0 1
system all publishes openssl 3.5.4-1
schedule "every: second Tuesday" "plan_ahead: 20m" "standing_approval: {changes: [packages]}"
until 1h
expect told about unchecked-needs 1
expect round 1 is finished
