# pve2 is too slow to be read, but takes orders.
# It is told first, and shuts its guest down while Ceph is still there.
# The others follow when it has left the cluster.

nodes 3
channels oncall ops
cluster-stop allowed
ceph 1
vm 101 on pve1
vm 102 on pve2 noboot
startup 102 takes 90
at 5s slow-node pve2 on
at 10s ask cluster stop within 8m
after cluster-stopped 10s slow-node pve2 off
after cluster-stopped 1m power returns
after cluster-stopped 3m ask cluster start
until closed
expect did node_shutdown on=pve2 before did node_shutdown on=pve1
expect never journal all-guests-down
expect guests as before
expect journal all-nodes-off within 8m of "ask cluster stop"
expect no guest was harmed
