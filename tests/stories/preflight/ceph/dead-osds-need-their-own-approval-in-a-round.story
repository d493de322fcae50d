# An approved rolling update reaches a node whose OSDs are dead.
# The drain waits until a person approves it.
# It would hurt if an unattended update rebooted a node with a failing disk controller.

nodes 3
channels oncall ops
rounds
vm 101 on pve2
system all offers openssl 3.5.4-1
ceph 2
at 10s osd 2 fails
at 10s osd 3 fails
at 1m round begin "nodes: [pve2]"
at 5m ask approve
until 6m
expect warned own-daemons-down
expect never journal drain-begins before "ask approve"
expect journal drain-begins
