# The node returns, and its guest is deleted instead of started.
# The outage ends without a command.
# The owner gets one last email, and the incident is resolved.

nodes 3
channels pager ops
recovery
vm 101 on pve2 noboot
customer acme owns 101
at 2m dies pve2
at 6m recovery begin pve2
at 8m boots pve2
at 15m destroyed 101
at 48m recovery posts
at 48m recovery report
at 48m customers acme reads
until 50m
expect journal outage-over within 7m of "destroyed 101"
expect journal letters-written occasion=recovered 1
expect says "resolved, end"
