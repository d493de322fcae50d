# A fan fails on a node of a cluster whose guests are on an array with its own plugin.
# pitlane must drain the node without asking.
# Otherwise an ordinary site would be asked for nothing.

nodes 3
channels oncall ops
monitor webhook
short-waits
soak 20s
shared pure kind purestorage
vm 101 on pve1
lies 101 on pure
at 1m reports pve1 fan "Fan 3" bad
until 10m
expect never waits approval
expect journal handed-over
