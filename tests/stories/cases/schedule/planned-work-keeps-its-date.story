# Work is planned in a cluster without customers, while another node is down. Later a fan fails.
# Dates that cannot be kept, approval ahead despite a no of today, and a fault that calls a person.
# It would hurt if a second drain command began the work days early.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
soak 1m
mode approve
vm 101 on pve2
at 0s ask plan pve2 in 400d for 30s
at 0s dies pve3
at 3m ask plan pve2 in 27m for 1h
at 4m ask approve
at 5m boots pve3
at 6m ask drain pve2 yes
at 10m alarm pve2 FAN3
at 31m time-box
until 32m
expect never did anything before 30m
expect paged about before-the-date
expect journal handed-over
expect journal approved 1
