# A rolling update with a date installs a package in place on nodes that run a customer's container.
# No email and no maintenance on the status page.
# It would hurt if customers were asked to agree to a restart that does not happen.

nodes 3
begins 2027-01-12T09:00:00Z
rounds
ct 101 on pve1
customer acme owns 101
system all offers openssl 3.5.4-1
at 10s round begin in 5m "nodes: [pve1]" "in_place: true"
at 10m customers maintenances
until 11m
expect did installation 1
expect never journal letters-written
