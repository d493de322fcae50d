# A rolling update is announced later than a customer was promised, and that customer never answers.
# A warning in the plan, no drain, and one cancellation when the date is missed.
# It would hurt if silence counted as consent after too short a notice.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
quiet-turns 5m
when nights UTC mon-sun 10:00-10:30
rounds
when any
ct 101 on pve1
customer acme owns 101 notice 7d
restarts announced 5m go_on
system all offers kernel 7.0.14-2-pve
at 10s round start at 2027-01-12T10:00:00Z "when: nights"
at 6m round show
at 10m round approve
at 2h customers public
until 2h1m
expect never did anything
expect round 1 is missed
expect journal letters-written occasion=cancelled 1
