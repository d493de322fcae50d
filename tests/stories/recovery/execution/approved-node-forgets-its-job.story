# A node loses the record of a recovery's job while it restores the guest.
# pitlane does not send the job again, and pages an operator.
# The guest comes back after the operator's retry.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 60
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 7m restore jobs-forgotten on pve1
at 12m recovery retry 101
until 22m
expect says "pve1 no longer knows its job"
expect paged within 1m of "jobs-forgotten"
expect guest 101 runs on pve1
