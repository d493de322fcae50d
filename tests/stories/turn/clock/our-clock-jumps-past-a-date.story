# Our clock jumps past an announced date for seconds, into it for an hour, and back; twice it is wrong when pitlane starts.
# Planned work: no date is missed, no letter is written and no answer is lost; the work begins at its date.
# It would hurt if every customer were told of a postponement that never was, and had to agree again.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
soak 1m
ct 101 on pve2
ct 102 on pve2
customer acme owns 101
customer bakery owns 102
at 0s ask plan pve2 in 8h for 1h yes
at 2m customers acme answers read
at 3m customers bakery answers read
at 10m our-clock 2592000
at 10m14s our-clock 0
at 30m our-clock 27000
at 1h30m our-clock -2592000
at 2h our-clock 0
at 3h pitlane dies for 60
at 3h our-clock 2592000
at 3h30m our-clock 0
at 4h pitlane dies for 60
at 4h our-clock -31536000
at 4h30m our-clock 0
at 5h customers ledger
at 5h customers public
until 8h10m
expect never waits date-missed
expect never did anything before 8h
expect journal drain-begins within 1m of 8h
