# The stop is taken back while its request to disarm HA still waits in HA's queue, where nothing shows it.
# No guest has been touched.
# pitlane queues the request to arm behind it, and HA ends up armed.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1 ha
vm 102 on pve2
at 11s ask cluster stop
after cluster-stopping 1s ask cluster start
until 5m
expect did disarm_ha 1
expect did arm_ha
expect never did shutdown
expect cluster is started
expect ha is armed
expect guests as before
