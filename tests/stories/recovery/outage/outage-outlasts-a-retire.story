# The dead node is retired while its guest is down.
# The guest is recovered afterwards.
# Its owner gets the last email once.

nodes 3
channels pager ops
recovery
vm 101 on pve2 noboot
customer acme owns 101
at 2m dies pve2
at 6m recovery begin pve2
at 7m recovery off pve2 X
at 8m ask retire burnt
at 20m recovery paste 101
at 48m recovery posts
at 48m recovery report
at 48m customers acme reads
until 50m
expect journal letters-written occasion=recovered 1
expect journal outage-over case=1 1
expect says "resolved, end"
