# During a stop with a deadline, corosync fails. pve2 cannot be read, and is told to shut its slow guest down by itself.
# pve1 has reported pve2 as offline all along, so the stop does not take that for the end of the shutdown.
# Otherwise the caller would cut the power under that guest.

nodes 3
cluster-stop allowed
vm 201 on pve2
startup 201 takes 170
at 5s slow-node pve2 on
at 10s ask cluster stop within 5m
at 26s cut pve1 corosync
at 26s cut pve2 corosync
at 58s spoil PveFirst unreachable for 400
until 7m
expect did node_shutdown on=pve2 before 80s
expect never journal all-nodes-off
expect no guest was harmed
