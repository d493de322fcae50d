# An operator loads a node's page, the node dies, and the operator sends the drain form.
# The request is refused, and points to the recovery plan.
# It would hurt if a second need and a notification about a drain distracted from the outage.

nodes 3
channels pager ops
recovery rate pbs 200
vm 201 on pve2
at 30s page loads node/pve2
at 1m dies pve2
at 3m page sends
at 3m ask drain pve2
until 5m
expect request 1 refused
expect says "pve2 has failed since you opened the page"
expect cases 0
