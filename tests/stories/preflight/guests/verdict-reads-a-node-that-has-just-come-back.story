# A drain is asked for while the node boots. One of its VMs is bound to a NUMA node that only this node has.
# The first verdict after the boot refuses the drain.
# Otherwise it would rest on what was read without the node, and the certain obstacle would pass as a doubt.

nodes 3
vm 304 on pve3 gib 2
node pve3 sockets 2
give 304 setting numa0 cpus=0,hostnodes=1,policy=bind
at 63s dies pve3
at 124s boots pve3
at 147s ask plan pve3 in 30m for 1h yes
until 5m
expect says "too few sockets"
expect never warned target-in-doubt
expect never did anything
