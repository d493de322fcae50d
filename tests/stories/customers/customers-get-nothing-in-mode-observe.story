# Work is planned in mode observe.
# Drafts that can be read, and neither letter nor public news.
# It would hurt if a trial of pitlane wrote to customers.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
soak 1m
mode observe
ct 101 on pve2
customer acme owns 101
at 0s ask plan pve2 in 5m for 30m yes
at 2m customers ledger
at 6m customers public
until 7m
expect never journal letters-written
expect never did anything
