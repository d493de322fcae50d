# A restore is reported as failed, and the plan takes a backup that is a day older.
# The customer gets one email about that at once, although the expected end stays the same.
# The customer would otherwise count on a day of data that will not come back.

nodes 3
channels pager ops
recovery rate pbs 200
vm 101 on pve2 disk 8
backup 101 on pbs aged 2h
backup 101 on pbs aged 26h
customer acme owns 101
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery begin pve2
at 8m recovery failed 101 damaged
at 10m customers acme reads
until 12m
expect journal letters-written 1 before 8m
expect journal letters-written 1 after 8m
expect says "Data written after Sunday 1 March 2026, 06:00"
