# The nodes are off for four hours, and an alert says that one is down. Nobody is paged, and no case or outage opens.
# Then the nodes are back, and nobody starts the cluster.
# After a quarter of an hour pitlane pages, once.

nodes 3
channels oncall ops
cluster-stop allowed
recovery rate pbs 100
vm 101 on pve1 ha noboot
vm 102 on pve2 noboot
at 2m ask cluster stop power-off
at 10m alarm pve2 node-down:node
at 4h power returns
at 4h1m clears pve2 node-down:node
until 5h
expect never paged before 4h15m
expect paged about forgotten
expect paged 1
expect never journal outage-seen
expect cases 0
expect never did start
expect cluster is stopped
expect cluster waits node-rebooted
