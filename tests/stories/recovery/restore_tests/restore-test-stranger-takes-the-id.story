# Somebody creates a guest under the copy's ID just before the job runs.
# The job is refused, the stranger's guest stays and is counted, and the test takes another ID.
# The refusal is no failed backup, and costs none of the budget.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 8
restore-script
restore-tests per-day 1
restore stranger-takes-copy-id
at 2m restore-tests guests
at 8m restore-tests guests
until 9m
expect journal restore-tried result=answered 1
expect never journal red-card
expect guest 990000 runs on pve1
