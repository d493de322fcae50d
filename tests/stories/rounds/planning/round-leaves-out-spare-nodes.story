# pve5 is a spare that is off.
# A round over all nodes leaves it out.
# It counts neither against the budget nor as a second failure.

nodes 5
rounds
spare pve5
vm 101 on pve1
system all offers kernel 7.0.14-2-pve
at 0s off pve5
at 1m round begin "soak: 1m" "first: {nodes: 1, soak: 1m}"
at 1h round show
until 61m
expect did upgrade 4
expect never waits second-failure
expect round 1 is finished
