# The node returns, and the recovery is closed with a guest down.
# The guest is started later.
# Its owner is told once that it runs, and the incident is resolved.

nodes 3
channels pager ops
recovery
vm 101 on pve2 noboot
customer acme owns 101
at 2m dies pve2
at 6m recovery begin pve2
at 8m boots pve2
at 12m recovery close pve2
at 40m human starts 101
at 48m recovery posts
at 48m recovery report
at 48m customers acme reads
until 50m
expect journal outage-closed
expect journal letters-written occasion=recovered 1 after 40m
expect says "resolved, end"
expect says "back on pve2; down for"
