# The router needs 30 s and goes down with its node, and guest 201 ignores its shutdown.
# The router's node does not wait for that guest until the last moment.
# Otherwise the router would lose its power.

nodes 3
cluster-stop allowed
vm 100 on pve1
startup 100 takes 30
recovery first 100
vm 201 on pve2 deaf
at 10s path needs 100
at 10s ask cluster stop within 3m
until 5m
expect did node_shutdown on=pve1 before 135s
expect did node_shutdown on=pve2 before did node_shutdown on=pve1
expect no guest was harmed
