# A rolling update with a date finds nothing to install, on a cluster with customers' containers.
# No email and no maintenance on the status page.
# It would hurt if every quiet month announced work that does not happen.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
rounds
ct 101 on pve1
customer acme owns 101 all-work
at 10s round begin in 10m
at 12m customers maintenances
until 13m
expect never journal letters-written
expect round 1 is finished
