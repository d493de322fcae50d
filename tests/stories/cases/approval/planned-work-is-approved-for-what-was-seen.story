# A drain that was approved gets a date. Later it is moved with --yes, and then a second container starts.
# A new approval for the letters, and a yes that covers only the plan of its day.
# It would hurt if letters left without a preview, or one yes approved every plan for months.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
soak 1m
ct 101 on pve2
ct 102 on pve2
customer acme owns 101 owns 102
at 0s human stops 102
at 1m ask drain pve2
at 2m ask approve
at 3m ask plan pve2 in 7d for 1h
at 5m ask plan pve2 in 8d for 1h yes
at 7m human starts 102
until 10m
expect never journal letters-written before 5m
expect journal approval-void after "human starts 102"
expect case 1 waits approval
