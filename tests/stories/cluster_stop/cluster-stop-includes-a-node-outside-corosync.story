# Corosync has lost pve3, which still runs a guest and answers.
# The stop asks the node itself.
# Its guest is shut down, and it is switched off with the others.

nodes 3
channels oncall ops
cluster-stop allowed
vm 101 on pve1
vm 103 on pve3
startup 103 order 1
at 5s cut pve3 corosync
at 40s ask cluster stop within 8m
until cluster-stopped
expect did shutdown on=103
expect says "guest 103 (start order 1)"
expect node pve3 is off
expect journal all-nodes-off within 8m of "ask cluster stop"
expect no guest was harmed
