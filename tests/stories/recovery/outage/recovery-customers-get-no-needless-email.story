# A customer is told that the end of the outage is not known.
# Once the node is confirmed off, the guest is expected back within minutes.
# The customer gets no update just before the email that the recovery is over.

nodes 3
channels pager ops
recovery rate pbs 100
vm 102 on pve2
customer bakery owns 102
at 2m dies pve2
at 9m recovery begin pve2
at 11m recovery off pve2 X
at 12m recovery paste 102
until 15m
expect journal letters-written 2
expect journal letters-written occasion=recovered
