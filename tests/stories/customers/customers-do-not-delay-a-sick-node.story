# A fan fails on a node whose work is planned for next week, and a customer has objected.
# A fault that goes first under its own policy.
# It would hurt if planned work kept a sick node from being drained.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
soak 1m
containers restart
ct 101 on pve2
customer acme owns 101
at 0s ask plan pve2 in 7d for 1h yes
at 2m customers acme answers later
at 3m alarm pve2 FAN3
at 16m customers public
until 17m
expect journal drain-begins within 11m of "alarm pve2"
