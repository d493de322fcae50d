# A router guest needs the last minute of a short deadline, so all nodes are told while guest 101 is shutting down.
# pitlane cancels its own task for that guest first, and the node takes the shutdown over.
# Otherwise the task would hold the guest's lock, and the node would go off under it.

nodes 3
cluster-stop allowed
vm 101 on pve1 disk 4
vm 102 on pve1 disk 4
vm 201 on pve2 disk 4
startup 101 order 3 takes 40
startup 102 takes 115
at 0s recovery-first 201
at 0s path needs 201
at 20s ask cluster stop within 3m
until 5m
expect did shutdown on=101
expect node pve1 is off
expect no guest was harmed
