# A backup job is bound to one node, and a guest moves away from it.
# Then the job is switched off.
# Both turn cards red while last night's backups still look good.

nodes 3
channels pager ops
recovery
vm 101 on pve1
vm 102 on pve1
job only pve1
at 1m recovery cards
at 2m human moves 101 to pve2
at 10m job off
until 20m
expect journal red-card guests=101 before "job off"
expect told about red-cards after "job off"
