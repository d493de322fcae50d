# The stop is ordered a second after an update's job was sent.
# The last reading of the node does not list that job yet.
# pitlane reads again, and waits for it.

nodes 3
channels oncall ops
cluster-stop allowed
rounds
vm 101 on pve1
system all offers openssl 3.5.4-1
system all works for 200
at 10s round begin "in_place: true" "nodes: [pve1]"
at 22s ask cluster stop within 8m
until cluster-stopped
expect waits task-running
expect never did node_shutdown before 220s
expect journal all-nodes-off within 8m of "ask cluster stop"
expect no guest was harmed
