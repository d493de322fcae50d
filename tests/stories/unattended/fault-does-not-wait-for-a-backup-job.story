# A fan fails on pve1, whose own backup job is due in half an hour.
# pitlane must drain the node at once.
# Otherwise guests would stay on failing hardware for the sake of one backup.

nodes 3
begins 2027-01-12T00:20:00Z
channels oncall ops
monitor webhook
short-waits
soak 20s
vm 101 on pve1
job only pve1
at 1m reports pve1 fan "Fan 3" bad
at 2m check pve1
until 20m
expect warned bound-job-missed
expect journal handed-over
