# A node-down alert pages the operator, and the node has only just left the cluster.
# The overview: it shows that page until the node's outage is reported.
# It would hurt if the person who was paged read that nobody is needed.

nodes 3
vm 201 on pve2
channels pager ops
at 1m alarm pve2 node-down:node
at 150s dies pve2
at 5m concerns
until 6m
expect paged about fault/pve2
expect says "concern Alert"
