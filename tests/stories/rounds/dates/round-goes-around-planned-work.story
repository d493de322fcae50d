# After the plan was made, its first node gets maintenance in an hour, too soon for an update before it.
# The other nodes go first, and that node follows its maintenance; nobody has to act.
# It would hurt if the other nodes waited, or if a failed update met the technician.

nodes 3
channels oncall ops
quiet-turns 10m
soak 20s
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 10s round start
at 30s ask plan pve1 in 1h for 30m yes
at 1m round approve
at 30m round show
after case-1:handed-over 1m round show
after case-1:handed-over 2m ask done
until closed
expect never did upgrade on=pve1 before journal closed case=1
expect did upgrade on=pve1
expect did upgrade 2 before 1h
