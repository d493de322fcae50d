# pve1 is fenced before a stop with a deadline, and boots outside corosync. The other nodes cannot be read while pve2 shuts a slow guest down.
# pve1 reports them as offline, which says nothing about them, so the stop does not claim that they are off.
# Otherwise the caller would cut the power under that guest.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1 ha
vm 201 on pve2 ha
startup 201 takes 115
at 120s cut pve1 corosync
at 180s ask cluster stop within 3m
at 202s spoil PveActivity nonsense for 120
until 8m
expect journal all-nodes-off 0
