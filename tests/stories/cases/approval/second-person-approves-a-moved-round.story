# Two people approve a rolling update for a date, and one person moves it.
# It needs both approvals again, and one given in mode observe does not count.
# It would hurt if one person could bring forward what two had approved for the night.

nodes 3
begins 2027-01-12T09:00:00Z
mode approve
second-person
rounds
ct 101 on pve1
customer acme owns 101
system all offers kernel 7.0.14-2-pve
at 1m round begin in 3h
at 3m round by ben approve
at 5m round reschedule in 2h
at 6m mode observe
at 7m round approve
at 8m mode approve
at 9m round approve
at 10m round by ben approve
until 12m
expect request 4 refused
expect request 5 accepted
expect request 6 accepted
expect never journal letters-written after 5m before 10m
expect journal letters-written occasion=moved
expect never says "plan edfce6ca32f9" after 5m
