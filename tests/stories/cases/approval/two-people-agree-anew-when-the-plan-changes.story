# Two people agreed to a plan, and before it began a guest moved in by hand: the plan is another one.
# Both approvals are void, the first as well as the second; whoever agreed before has to look again.
# Nothing leaves between the two plans.

nodes 3
ceph 2
mode approve
second-person
vm 101 on pve2 ha
vm 102 on pve2
vm 105 on pve1
at 1m alarm pve2 FAN3
at 13m ask by alice approve
at 13m57s human moves 105 to pve2
at 14m10s ask by bob approve
at 20m ask by bob approve
at 22m ask by alice approve
until 30m
expect journal approval-void
expect never journal drain-begins before 22m
expect journal drain-begins
