# A backup holds guest 102 when the stop is ordered.
# The order is refused, and nothing changes, also not when the backup ends.
# A new order is carried out.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1 ha
vm 102 on pve2
at 5s backup 102 180
at 30s ask cluster stop
at 5m ask cluster stop
until cluster-stopped
expect request 1 refused
expect says "backup" before 5m
expect never did anything before 5m
expect request 2 accepted
expect guest 102 is stopped on pve2
expect node pve2 is on
