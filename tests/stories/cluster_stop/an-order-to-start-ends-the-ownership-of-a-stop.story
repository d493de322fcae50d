# alice stops the cluster and starts it again. During the start the power fails, and the UPS stops it.
# That stop is only the UPS's.
# Otherwise the guests would stay off when the power returns.

nodes 3
cluster-stop allowed
vm 101 on pve1
vm 102 on pve1
startup 101 order 1 up 120
at 10s ask cluster stop as alice
at 2m ask cluster start as alice
at 150s ask cluster stop within 8m as ups
until 6m
expect never journal cluster-started
expect stop is ordered by ups
