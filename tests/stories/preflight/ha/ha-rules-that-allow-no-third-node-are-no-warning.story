# One HA guest may run on only two of three nodes, and two others are kept apart.
# A failure during the drain would leave them without a node, however much room there is.
# The verdict does not warn of what the rules ask for.

nodes 3
vm 101 on pve1 ha
vm 201 on pve2 ha
vm 301 on pve3 ha
strict pair 101 on pve1 pve2
apart twins 201 301
at 1m check pve1
until 2m
expect shown yes
expect never warned no-spare-for
