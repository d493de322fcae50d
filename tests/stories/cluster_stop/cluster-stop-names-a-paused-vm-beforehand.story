# A paused VM cannot shut down, so a planned stop is refused with the command that wakes it.
# A stop with a deadline leaves it to its node.
# It does not use up the battery.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1
vm 102 on pve2
startup 101 order 1
at 5s human pauses 102
at 10s ask cluster stop
at 1m ask cluster stop within 8m
until 5m
expect request 1 refused
expect says "qm resume 102"
expect never did anything before 1m
expect never did force_stop
expect journal all-nodes-off before 4m
expect no guest was harmed
