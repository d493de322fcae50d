# A customer objects while another node is down. Then their container is stopped, and is no part of the harm.
# An objection that is reported whatever else the case waits for, and that still holds.
# It would hurt if the work began against the promise of the answer page.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
soak 1m
ct 101 on pve2
customer acme owns 101
at 0s ask plan pve2 in 12m for 30m yes
at 1m dies pve3
at 4m customers acme answers later
at 5m boots pve3
at 8m human stops 101
until 13m
expect case 1 waits customers-object
expect never did anything
