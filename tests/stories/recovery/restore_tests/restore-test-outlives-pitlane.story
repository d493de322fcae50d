# pitlane is killed during the restore, and the job's process dies while it is down.
# The copy is owed, so the next start has it removed.
# A person's guest in the same range, with the tag of test copies, stays.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 40
restore-script
restore-tests per-day 1
restore stranger 990000 on pve1 tagged
at 2m restore-tests owed
at 2m pitlane dies for 300
at 2m30s restore job-killed on pve1
at 2m30s restore job-killed on pve3
at 10m restore-tests owed
at 10m restore-tests guests
until 11m
expect journal restore-test-changed kind=copy-gone after 7m
expect guest 990000 runs on pve1
