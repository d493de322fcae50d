# A schedule's window opens at 02:30 in the night in which the hour from 02:00 occurs twice.
# Its rolling update begins at the first 02:30, and nothing starts at the second, although there is a new package by then.
# The node would otherwise be drained twice in one night.

nodes 3
begins 2027-10-31T00:10:00Z
channels oncall ops
soak 20s
when nights Europe/Berlin sun 02:30-05:00
rounds
system all publishes openssl 3.5.4-1
schedule "every: last Sunday" "plan_ahead: 15m" "nodes: [pve1]" "standing_approval: {changes: [packages]}"
at 1m schedule show
at 40m system all offers tzdata 2027b-1
at 1h25m schedule show
until 1h25m
expect rounds 1
expect journal drain-begins 1
expect journal drain-begins within 1m of 20m
