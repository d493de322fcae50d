# A guest on the emptiest node has a lock that no task will remove.
# The other nodes are updated first.
# Otherwise one forgotten lock would keep the update from every node.

nodes 3
channels oncall ops
rounds
vm 101 on pve1 lock snapshot
vm 201 on pve2
vm 301 on pve3
system all offers openssl 3.5.4-1
at 10s round begin
until 20m
expect did upgrade 2
expect case 3 waits lock-left-behind
