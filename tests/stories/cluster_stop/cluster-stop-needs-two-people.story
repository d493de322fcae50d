# The policy asks for two people. Alice orders the stop twice, and nothing happens.
# Bob's order with other options is not her second; her order with his options is his.
# One person is enough to start the cluster.

nodes 3
channels oncall ops
cluster-stop allowed
second-person
vm 101 on pve1 ha
at 10s ask cluster stop power-off as alice
at 1m ask cluster stop power-off as alice
at 2m ask cluster stop as bob
at 3m ask cluster stop as alice
after cluster-stopped 1m ask cluster start as bob
until closed
expect request 2 refused
expect never did anything before 3m
expect did shutdown on=101
expect never did node_shutdown
expect guests as before
