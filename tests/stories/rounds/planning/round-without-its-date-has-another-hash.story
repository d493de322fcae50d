# A rolling update with a date awaits its approval.
# It is stopped, and started again without a date.
# The two plans have different hashes, so a yes to the first does not fit the second.

nodes 3
rounds
ct 101 on pve1
system all offers kernel 7.0.14-2-pve
at 1m round start in 3h
at 3m round stop
at 5m round start
until 8m
expect waits round-approval before 3m
expect never says "plan 1dcdde69d18e" before 5m
expect says "plan 1dcdde69d18e" after 5m
