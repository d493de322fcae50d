# A node-down alert pages the operator before the node has left the cluster.
# Its need stays through the first minute of the outage, and then gives way to the outage's.
# It would hurt if the overview needed nobody in that minute, or listed one dead node twice.

nodes 3
channels pager ops
recovery rate pbs 200
vm 201 on pve2
at 1m alarm pve2 node-down:node
at 4m dies pve2
at 320s concerns
at 8m concerns
until 9m
expect says "concern Alert for an operator: pve2 is down" before journal outage-seen
expect says "for an operator" 1 after journal outage-seen
