# The power fails just after a guest was shut down through HA, before HA's manager has seen that. The guest runs again after the boot.
# pitlane keeps owing it until the new manager has stopped it, and then starts it.
# It would hurt if the start ended first, and HA then left the guest off.

nodes 3
cluster-stop allowed
node pve1 runs 8.4.14
ct 201 on pve2 ha
at 60s ask cluster stop within 8m
at 63s power is cut
at 90s power returns pve1 pve2 pve3
at 90s ask cluster start
until 12m
expect did shutdown on=201
expect cluster is started
expect guest 201 runs on pve2
