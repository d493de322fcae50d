# The policy takes silence for a yes. One customer was promised a week, one wants to hear of all work.
# Promises that come before the policy, and the rate of letters.
# It would hurt if silence counted for a letter that came later than promised.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
soak 1m
ct 101 on pve2
ct 102 on pve2
vm 103 on pve2
customer acme owns 101
customer bakery owns 102 notice 7d
customer clinic owns 103 all-work speaks fr
restarts announced 5m go_on
letters-per-minute 2
at 0s ask plan pve2 in 10m for 30m yes
at 11m customers ledger
at 12m customers bakery answers read
at 14m customers clinic reads
until 15m
expect never journal drain-begins before "bakery answers"
expect journal drain-begins
