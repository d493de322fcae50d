# The node dies with a running copy and a guest of its own.
# The outage and its plan have only that guest, and the copy stays owed and is reported.
# When the node returns, the copy is removed.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 2
vm 102 on pve1 disk 2
restore-script
restore-tests only-on pve1 skip 102 per-day 1
restore 101 boots-in 170s
at 2m dies pve1
at 5m recovery plan pve1
at 5m restore-tests show
at 40m boots pve1
until 45m
expect journal restore-test-changed kind=copy-stuck
expect journal restore-test-changed kind=copy-gone after "boots pve1"
