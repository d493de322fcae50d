# A guest's backups are pruned after pitlane has listed them, and before its test.
# The test has no result.
# The guest waits only until the backups have been listed again.

nodes 3
recovery
vm 101 on pve2 disk 2
vm 102 on pve2 disk 8
restore-script
restore-tests only-on pve1
restore 101 boots-in 2m
at 2m pruned 102
at 10m restore-tests show
at 30m restore-tests show
until 31m
expect journal restore-test-changed kind=ended-without-result guest=102
expect never journal restore-tried guest=102
