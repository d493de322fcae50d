# The node with the copy is drained during the restore.
# The test is cancelled, the copy is in no plan and no email, and the node is handed over without it.
# No test starts until the node is back; the cancelled test is no failure.

nodes 3
channels pager ops
recovery
soak 1m
vm 101 on pve2 disk 60
vm 102 on pve1
customer acme owns 101 owns 102
restore-script
restore-tests only-on pve1 skip 102
at 2m ask drain pve1 yes
after handed-over 1m restore-tests show
after handed-over 1m recovery test 101
after handed-over 10m ask done "cleaned"
until 26m
expect journal restore-test-changed kind=copy-gone before journal handed-over
expect never journal restore-test-changed kind=started after journal drain-begins before journal closed
