# The case closes with a guest down, and the node fails again.
# The guest is then recovered on another node.
# The outage ends in its first case, with one last email.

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
at 30m dies pve2
at 35m recovery off pve2 X
at 36m recovery paste 101
at 48m recovery posts
at 48m recovery report
at 48m customers acme reads
until 50m
expect journal closed before 30m
expect journal letters-written occasion=recovered 1
expect journal outage-over case=1 1
expect says "resolved, end"
