# A guest is skipped, and is started long after its node has returned.
# Until then the incident is open, and its owner is told that it is still down.
# Then the owner is told again, and the report has the whole downtime.

nodes 3
channels pager ops
recovery
vm 101 on pve2 noboot
customer acme owns 101
at 2m dies pve2
at 6m recovery begin pve2
at 8m recovery skip 101
at 10m customers acme reads
at 12m boots pve2
at 30m recovery posts
at 40m human starts 101
at 48m recovery posts
at 48m recovery report
at 48m customers acme reads
until 50m
expect says "A server of yours is still down" before 12m
expect never says "resolved, end" before 40m
expect says "resolved, end"
expect journal letters-written occasion=recovered 1 before 40m
expect journal letters-written occasion=recovered 1 after 40m
expect says "back on pve2; down for 3"
