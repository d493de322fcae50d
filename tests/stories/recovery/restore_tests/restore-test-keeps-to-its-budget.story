# The budget allows two tests a day, and a guest without a backup is named and passed over.
# The guest that was never tested comes before one that is due again, and shows as overdue meanwhile.
# A request runs although the budget is spent.

nodes 3
channels pager ops
recovery
vm 100 on pve3 disk 1
vm 101 on pve2 disk 2
vm 102 on pve2 disk 4
vm 103 on pve1 disk 8
no-backup 100
restore-script
restore-tests per-day 2 every 1h
at 10m restore-tests show
at 92m recovery cards
at 93m restore-tests per-day 4
at 100m recovery test 102
until 102m
expect journal restore-test-changed kind=started 2 before "per-day 4"
expect journal restore-test-changed kind=started guest=102 after "recovery test 102"
