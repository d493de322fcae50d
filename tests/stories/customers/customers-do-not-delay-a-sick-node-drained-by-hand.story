# A fan has failed, and the operator types drain instead of approve.
# An alarm that stays an emergency when a person joins it.
# It would hurt if asking for the drain stopped it.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
soak 1m
mode approve
ct 101 on pve2
customer acme owns 101
at 0s alarm pve2 FAN3
at 11m ask drain pve2 yes
until 12m
expect journal drain-begins within 1m of "ask drain"
