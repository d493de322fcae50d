# The node returns, its case is aborted and closes, and pitlane restarts.
# The last guest is started only then.
# Its owner gets the last email once, and the report has its downtime.

nodes 3
channels pager ops
recovery
vm 101 on pve2 noboot
customer acme owns 101
at 2m dies pve2
at 6m recovery begin pve2
at 8m boots pve2
at 11m ask abort repaired
at 12m ask hands-off
at 35m restart
at 40m human starts 101
at 43m restart
at 48m recovery posts
at 48m recovery report
at 48m customers acme reads
until 50m
expect journal closed before "human starts"
expect journal letters-written occasion=recovered 1
expect journal outage-over case=1
expect says "resolved, end"
expect says "back on pve2; down for"
expect says "Case 1: outage of pve2"
