# A person starts one guest of a stopped cluster, and leaves HA disarmed.
# The stop stays in force.
# After a quarter of an hour, pitlane pages that it watches nothing.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1 ha
vm 102 on pve2
at 10s ask cluster stop
at 30m human starts 102
until 50m
expect never paged before 45m
expect paged about forgotten
expect cluster is stopped
