# The newest backups are broken, encrypted with a foreign key, and not verified.
# The card is red.
# The plan passes over the first two with their reasons, takes the third, and names the newest verified one.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
backup 101 on pbs aged 1h broken
backup 101 on pbs aged 2h foreign
backup 101 on pbs aged 3h unverified
backup 101 on pbs aged 9h
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery plan pve2
until 7m
expect journal red-card guests=101
expect says "Lost: up to 3h3m"
expect says "the newest verified one is pbs:backup/vm/101/2026-03-01T23:00:00Z"
