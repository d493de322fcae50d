# A guest is recovered, and moved back by a pasted command.
# The report counts that move.
# It begins at the failure, not when the recovery was begun.

nodes 3
channels pager ops
recovery
vm 101 on pve2
customer acme owns 101
at 2m dies pve2
at 6m recovery begin pve2
at 7m recovery off pve2 X
at 8m recovery paste 101
at 12m boots pve2
at 15m ask done
at 40m recovery go-home 101
at 48m recovery posts
at 48m recovery report
at 48m customers acme reads
until 50m
expect guest 101 runs on pve2
expect journal letters-written occasion=recovered 1
expect says "moved back: 1"
expect says "The outage began 2026-03-02T08:03:00Z"
