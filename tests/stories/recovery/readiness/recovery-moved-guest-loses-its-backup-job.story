# The backup job is bound to the node that dies.
# The guest comes back elsewhere.
# Its red card is reported while the node is still dead.

nodes 3
channels pager ops
recovery
vm 101 on pve2
job only pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery paste 101
until 17m
expect told about red-cards after journal guest-recovered
