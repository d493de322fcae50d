# A schedule's window opens at 02:30 in the night in which the clocks skip from 02:00 to 03:00.
# Its one rolling update is planned ahead and begins at 03:00, and the next date is at 02:30 again.
# A time that does not exist would otherwise lose the month's update.

nodes 3
begins 2027-03-28T00:20:00Z
channels oncall ops
soak 20s
when nights Europe/Berlin sun 02:30-05:00
rounds
system all publishes openssl 3.5.4-1
schedule "every: last Sunday" "plan_ahead: 30m" "nodes: [pve1]" "standing_approval: {changes: [packages]}"
at 1m schedule show
at 45m schedule show
until 45m
expect rounds 1
expect journal drain-begins within 1m of 40m
