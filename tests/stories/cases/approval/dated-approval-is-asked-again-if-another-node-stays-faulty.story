# Work on pve2 is approved for tonight. In the morning a fan of pve4 fails, and nobody repairs it.
# One note at first, a new request for approval twelve hours before the date, and no drain without it.
# It would hurt if a node left beside a faulty one, on an approval that knew nothing of the fault.

nodes 4
begins 2027-01-12T09:00:00Z
channels oncall ops
quiet-turns 30m
mode approve
vm 101 on pve2
at 0s ask plan pve2 in 12h15m for 2h
at 2m ask approve
at 3m alarm pve4 FAN1
at 20m pitlane sleeps for 42600
until 12h25m
expect journal warning-deferred 1
expect never journal approval-void before 15m
expect journal approval-void within 2m of 15m
expect case 1 waits approval
expect never journal drain-begins
