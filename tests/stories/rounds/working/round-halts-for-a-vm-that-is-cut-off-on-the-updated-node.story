# A busy VM returns to the first updated node, where no packet reaches it. Its heartbeat goes on.
# The rolling update halts, and says which guest it is.
# It would hurt if a driver's bug were installed on every node, because the guests were seen alive.

nodes 3
channels pager ops
rounds
vm 101 on pve1 heartbeat busy
vm 201 on pve2 heartbeat busy
system all offers kernel 7.0.14-2-pve
at 0s guest 101 after move 2 by 0s traffic is cut off
at 10s round begin "nodes: [pve1, pve2]" "soak: 1m" "first: {soak: 5m}"
until 30m
expect paged about after-move-101
expect says "receives no traffic on pve1"
expect journal round-halted 1
expect did upgrade 1
