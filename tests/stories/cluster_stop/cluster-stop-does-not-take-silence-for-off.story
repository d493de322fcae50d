# The path to the nodes is lost while guests run.
# pitlane never says that they are down. It ends before the deadline, names the nodes and pages.
# When the path is back, it switches nothing off.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1
vm 102 on pve1 noboot
startup 101 order 1
startup 102 takes 30
at 10s ask cluster stop within 3m
at 25s path is lost
at 6m path is back
until 8m
expect waits nodes-unconfirmed before 190s
expect paged about unsafe
expect never journal all-guests-down
expect never journal all-nodes-off
expect never did node_shutdown
expect guest 101 runs on pve1
expect no guest was harmed
