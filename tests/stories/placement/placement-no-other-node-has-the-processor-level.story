# Only the node that shall leave has x86-64-v3, and a guest is configured for that level.
# The verdict is no and names the features, before the container restarts.
# The guest's card is red.

nodes 3
recovery
containers restart
node pve2 level 2
node pve3 level 2
vm 101 on pve1
ct 103 on pve1
cpu x86-64-v3 101
at 1m recovery cards
at 2m ask drain pve1 yes
at 3m status
until 4m
expect case 1 waits no-target
expect journal red-card
expect never did anything
