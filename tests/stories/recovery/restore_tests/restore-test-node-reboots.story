# The node reboots while it restores the copy.
# The copy is no guest of an outage, and is removed when the node is back.
# The test has no result, so the guest does not turn red.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 60
restore-script
restore-tests only-on pve1
at 2m dies pve1
at 5m boots pve1
at 12m recovery cards
until 13m
expect journal restore-test-changed kind=copy-gone after "boots pve1"
expect never journal red-card
expect never journal outage-seen
