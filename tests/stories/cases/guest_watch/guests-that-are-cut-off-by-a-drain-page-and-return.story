# A drain takes a server, a client and a container to nodes on which no packet reaches them. The server sends nothing.
# Each is reported. After the work they return without a retry, and receive traffic again.
# It would hurt if only updates noticed that, or if the guests were kept from the node on which they work.

nodes 3
channels pager ops
soak 1m
vm 101 on pve2 busy
vm 102 on pve2 heartbeat busy
ct 201 on pve2 busy
at 0s guest 101 after move 1 by 0s traffic ends
at 0s guest 102 after move 1 by 0s traffic is cut off
at 0s guest 201 after move 1 by 0s traffic is cut off
at 1m ask drain pve2 yes
at 6m guest 101 traffic flows
at 6m ask done
until 12m
expect journal trouble-after-move trouble=cut-off 3 before 4m
expect paged 2
expect journal receives-again 3 before 450s
expect case 1 is closed
expect guests as before
