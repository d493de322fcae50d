# A node is updated before its planned maintenance; the installation fails, and the date is moved to a few minutes from now.
# The maintenance gets the new date, waits for the update's case, and begins when the node is back in service.
# It would hurt if two cases drained one node, or a technician switched it off during an installation.

nodes 3
channels oncall ops
soak 20s
rounds
vm 101 on pve1
system all offers kernel 7.0.14-2-pve
system pve1 job-fails
at 0s ask plan pve1 in 8d for 1h yes
at 10s round begin "nodes: [pve1]"
at 5m ask plan pve1 in 3m for 1h
at 10m status
at 10m round show
at 11m system pve1 mended
at 12m round again pve1
until 20m
expect never journal drain-begins case=1 before journal closed case=2
expect journal drain-begins case=1
