# A fan fails, an operator approves the drain, the fan is replaced, and the node returns.
# Three notifications are sent: the request for approval, the hand-over and the end.
# It would hurt if people learned to ignore pitlane, because most of its messages ask for nothing.

nodes 3
ceph 2
vm 101 on pve2 ha
vm 102 on pve2
mode approve
channels pager ops
at 1m alarm pve2 FAN3
at 20m ask approve
after handed-over 10m clears pve2 FAN3
after handed-over 15m ask done "new fan"
until closed
expect told 3
expect told about approve 1
expect told about handed-over 1
expect told about closed 1
expect never paged
