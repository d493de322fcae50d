# The update has opened a case beside a node's planned maintenance and is held up; then that maintenance is moved to the same day.
# The update withdraws its case without a halt, and takes the node after the maintenance.
# It would hurt if the two cases waited for each other.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
system all offers kernel 7.0.14-2-pve
at 0s ask plan pve1 in 8d for 1h yes
at 5s system pve2 restarts services for 300
at 10s round begin "nodes: [pve1]"
at 2m ask plan pve1 in 3h for 1h
at 4m round show
until 5m
expect never journal round-halted
expect waits planned-work-first
expect never did anything
