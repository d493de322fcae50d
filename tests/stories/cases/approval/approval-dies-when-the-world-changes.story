# A person approves the plan they see; at that moment a colleague has moved another guest onto the node.
# The approval, which is bound to the plan's hash: the new plan wants a new yes.
# It would hurt if a yes for two guests moved three.

nodes 3
ceph 2
mode approve
vm 101 on pve2 ha
vm 102 on pve2
vm 105 on pve1
at 1m alarm pve2 FAN3
at 13m57s human moves 105 to pve2
at 14m10s ask approve
at 20m ask approve
until 25m
expect journal approval-void
expect never journal drain-begins before 20m
expect journal drain-begins
