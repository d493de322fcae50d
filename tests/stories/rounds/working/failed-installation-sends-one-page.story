# The installation on the first node of a rolling update fails, which halts the update.
# One page says so, and no second notification repeats it. The overview has one need.
# It would hurt if the operator had to find out that two messages mean the same thing.

nodes 3
channels pager ops
rounds
vm 101 on pve1
system all offers openssl 3.5.4-1
system pve1 job-fails
at 10s round begin "nodes: [pve1, pve2]"
at 270s concerns
until 5m
expect paged 1
expect says "page to pager: rolling update december: the update of pve1 failed: no space left on device"
expect never told after journal round-halted
expect says "for an operator" 1
