# pitlane is paused while a rolling update with a date refreshes its lists. During a second pause that update is stopped.
# The refresh begins afresh after the first pause, and the update ends at once, as stopped.
# The nodes would otherwise be asked over SSH in every turn of the pause, and the stopped update be reported as missed.

nodes 3
begins 2027-01-12T21:50:00Z
channels oncall ops
when nights UTC tue 22:00-05:00
rounds
when any
system all offers openssl 3.5.4-1
at 10s round begin in 1h "refresh: true"
at 15s ask pause audit
at 1m ask resume
at 2m ask pause audit
at 3m round stop
at 4m round show
until 5m
expect round 1 is stopped
expect never did anything after "ask pause" before "ask resume"
