# A rolling update is announced, moved, planned again after a second customer has started a container, and stopped.
# One email for each change, and after the new plan only to the customer who is affected more.
# It would hurt if every new plan wrote to everybody, or a cancelled date stayed on the status page.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
rounds
ct 101 on pve1
ct 201 on pve2
customer acme owns 101
customer bakery owns 201
system all offers kernel 7.0.14-2-pve
at 0s human stops 201
at 1m round begin in 2h
at 5m round reschedule in 3h
at 8m human starts 201
at 10m round replan
at 15m round stop
at 17m customers public
until 18m
expect journal letters-written occasion=moved 1
expect journal letters-written occasion=announced customers=1 after "round replan"
expect journal letters-written occasion=cancelled 1
