# While the first node of a round soaks, our clock jumps two days ahead and back; later all clocks are set an hour ahead.
# Rounds: a node has restarted only if the other members' uptimes say so.
# It would hurt if a round halted, and a person were called, for a node that never went down.

nodes 3
channels oncall ops
rounds
vm 101 on pve1
vm 201 on pve2
vm 301 on pve3
system all offers kernel 7.0.14-2-pve
at 10s round begin "first: {soak: 4h}"
at 40m our-clock 172800
at 50m our-clock 0
at 1h clock pve1 3600
at 1h clock pve2 3600
at 1h clock pve3 3600
at 1h our-clock 3600
at 1h20m round stop
until closed
expect never journal round-halted
expect never paged
