# During a stop with a deadline, corosync fails, and pve2 and pve3 stop answering reads.
# pve1 reports them as offline. That does not count, so they are told to shut down.
# Otherwise their guests would run until the battery is empty.

nodes 3
cluster-stop allowed
vm 101 on pve1
vm 201 on pve2
vm 202 on pve2
vm 301 on pve3
startup 101 takes 150
startup 201 order 2 takes 25
startup 202 order 1
at 10s ask cluster stop within 3m
at 16s cut pve1 corosync
at 16s cut pve2 corosync
at 16s slow-node pve2 on
at 16s slow-node pve3 on
until 5m
expect did node_shutdown on=pve2 before 150s
expect did node_shutdown on=pve3 before 150s
expect no guest was harmed
