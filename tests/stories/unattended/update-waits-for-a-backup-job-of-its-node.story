# A backup job takes guests only on pve1, and is due ten minutes after a scheduled update begins.
# pitlane must wait for the run before it moves the guests.
# Otherwise they would miss that night's backup.

nodes 3
begins 2027-01-12T21:35:00Z
channels oncall ops
soak 20s
when nights UTC tue 22:00-05:00
rounds
when any
vm 101 on pve1
job only pve1
job nightly planned 22:10
system all publishes kernel 7.0.14-2-pve
schedule "every: second Tuesday" "plan_ahead: 20m" "nodes: [pve1]" "soak: 20s" "standing_approval: {changes: [packages, kernel]}"
at 35m backup-job 300 of 101
until 1h20m
expect waits bound-job-due
expect never migrate any from pve1 before 40m
expect round 1 is finished
