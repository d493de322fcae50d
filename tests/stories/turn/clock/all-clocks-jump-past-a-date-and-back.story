# A time server sets every clock a month ahead for ten minutes. Nothing tells that from time that passed.
# Planned work: when the same date is announced again, its answers still count.
# It would hurt if customers had to agree twice to one date.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
soak 1m
ct 101 on pve2
ct 102 on pve2
customer acme owns 101
customer bakery owns 102
at 0s ask plan pve2 in 8h for 1h yes
at 2m customers acme answers read
at 3m customers bakery answers read
at 10m clock pve1 2592000
at 10m clock pve2 2592000
at 10m clock pve3 2592000
at 10m our-clock 2592000
at 20m clock pve1 0
at 20m clock pve2 0
at 20m clock pve3 0
at 20m our-clock 0
at 30m customers ledger
until 40m
expect case 1 waits scheduled
expect never did anything
