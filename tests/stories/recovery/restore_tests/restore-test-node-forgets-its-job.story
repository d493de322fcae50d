# A node loses the record of a restore test while it restores the copy.
# The test is not sent again, and ends without a result.
# The copy is removed.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 60
restore-script
restore-tests only-on pve1
at 2m restore jobs-forgotten on pve1
until 10m
expect says "pve1 no longer knows its job" within 1m of "jobs-forgotten"
expect did restore_job 2
expect journal restore-test-changed kind=copy-gone
