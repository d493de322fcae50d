# The battery runs low when the nodes have been told, and no longer answer.
# The order with the earlier deadline joins the stop.
# Nothing is refused, and nobody is paged.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1
at 10s ask cluster stop within 8m
after cluster-powering-off 30s ask cluster stop within 3m
until cluster-stopped
expect request 2 accepted
expect never paged
expect journal all-nodes-off
