# pitlane reaches the nodes through guest 100, which recovery.first names.
# The guest goes down with its node, which is told last.
# After the cold start, everything runs again.

nodes 3
channels oncall ops
cluster-stop allowed
vm 100 on pve1 disk 4
vm 101 on pve1 noboot
vm 102 on pve2 noboot
recovery first 100
at 5s path needs 100
at 10s ask cluster stop within 8m
after cluster-stopped 1m power returns
after cluster-stopped 3m ask cluster start
until closed
expect never did shutdown on=100
expect did node_shutdown on=pve3 before did node_shutdown on=pve1
expect did node_shutdown 3
expect guests as before
expect journal all-nodes-off within 8m of "ask cluster stop"
expect no guest was harmed
