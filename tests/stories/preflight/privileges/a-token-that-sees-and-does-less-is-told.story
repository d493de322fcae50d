# The token lacks rights without which a drain still works, but sees or does less.
# The verdict: each missing right is named as a warning, and the drain goes on.
# It would hurt if a token that worked were refused, or if nobody learned why a guest went to a node without its bridge.

# Tests the check privileges.
nodes 4
ceph 2
lacks Datastore.Audit
lacks Datastore.AllocateSpace
lacks SDN.Audit
lacks VM.PowerMgmt
vm 101 on pve2
vm 102 on pve2
at 10s ask drain pve2 yes
until 5m
expect warned missing-privilege
expect journal handed-over
