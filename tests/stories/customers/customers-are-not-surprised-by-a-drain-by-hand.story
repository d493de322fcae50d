# An operator drains a node at once, and a container of a customer would restart.
# Work without a date that waits, and an emergency that goes first with its reason.
# It would hurt if --yes were enough to interrupt a customer.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
soak 1m
ct 101 on pve2
customer acme owns 101
at 0s ask drain pve2 yes
at 1m ask proceed "no time"
at 2m ask emergency "water under the rack"
at 3m customers acme reads
until 4m
expect request 2 refused
expect never journal drain-begins before "ask emergency"
expect journal drain-begins
