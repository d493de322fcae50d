# The webhook's alert is resolved while its plan waits for approval.
# The verdict: the last report counts, so no drain begins.
# It would hurt if a node were drained for an alert that is over.

nodes 3
monitor webhook
short-waits
mode approve
vm 101 on pve2 ha
at 1m reports pve2 fan "Fan 3" bad
at 5m reports pve2 fan "Fan 3" good
at 6m status
until 6m
expect case 1 waits fault-not-reported
expect never did anything
