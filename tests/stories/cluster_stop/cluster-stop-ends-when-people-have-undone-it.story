# A person starts the guests, clears noout and arms HA, and never runs cluster start.
# The stop ends by itself.
# A later start leaves a guest off that was shut down on purpose.

nodes 3
channels oncall ops
cluster-stop allowed
ceph 1
vm 101 on pve1 ha
vm 102 on pve2
at 10s ask cluster stop
at 5m human starts everything by hand
at 10m human stops 102
at 12m ask cluster start
until 15m
expect journal cluster-stop-undone before 8m
expect never did start
expect never paged
expect cluster is started
expect guest 102 is stopped on pve2
