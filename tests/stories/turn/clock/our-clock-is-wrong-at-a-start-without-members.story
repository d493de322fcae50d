# pitlane starts with its clock a month ahead, and no member answers for ten minutes.
# Planned work: nothing is concluded from a clock that nobody has confirmed.
# It would hurt if a power cut that upsets a clock also postponed all announced work.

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
at 10m service pve1 pveproxy stops
at 10m service pve2 pveproxy stops
at 10m service pve3 pveproxy stops
at 10m pitlane dies for 60
at 10m our-clock 2592000
at 20m service pve1 pveproxy runs
at 20m service pve2 pveproxy runs
at 20m service pve3 pveproxy runs
at 40m our-clock 0
at 50m customers ledger
until 1h
expect journal letters-written 1
expect case 1 waits scheduled
