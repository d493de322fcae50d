# Work in nine days waits for approval, and two guests come to the node, one after the other. Later a container voids the approval.
# Operators are asked once, and once more when their approval has become void.
# It would hurt if each new guest sent an email, or if a void approval sent none.

nodes 3
mode approve
channels pager ops
vm 101 on pve1
vm 102 on pve1
ct 103 on pve1
vm 201 on pve2
at 1m ask plan pve2 in 9d for 3h
at 5m human moves 101 to pve2
at 10m human moves 102 to pve2
at 15m ask approve
at 20m human moves 103 to pve2
until 30m
expect journal planned 4
expect told about approve 1 before 15m
expect told about approve 1 after 20m
