# A drain that interrupts no customer has begun. Then a container of a customer arrives on the node.
# A new plan with more harm, which waits for an operator.
# It would hurt if a yes to the first plan restarted that container.

nodes 3
begins 2027-01-12T09:00:00Z
channels oncall ops
soak 1m
vm 101 on pve2 gib 32
ct 102 on pve1
customer acme owns 102
at 0s ask drain pve2 yes
at 1s human moves 102 to pve2
at 4m ask emergency "the node is half empty"
until 5m
expect waits harm-not-announced
expect never migrate 102 from pve2 before "ask emergency"
expect migrate 102 from pve2
