# A VM panics after it has returned to the first updated node, when that node's case has closed.
# The rolling update halts, and says which guest it is.
# It would hurt if the update went on to make the guests of every node panic.

nodes 3
channels pager ops
rounds
vm 101 on pve1 heartbeat
vm 201 on pve2 heartbeat
system all offers kernel 7.0.14-2-pve
at 0s guest 101 after move 2 by 20s panics
at 10s round begin "nodes: [pve1, pve2]" "soak: 1m" "first: {soak: 5m}"
until 30m
expect journal closed case=1 before journal trouble-after-move
expect paged about after-move-101
expect journal round-halted 1
expect did upgrade 1
