# A shared storage dies under the guests of two nodes, and only one recovery is begun.
# Its incident stays open until the other outage has its own.
# It would hurt if the status page said that everything works in between.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
shared tank kind nfs server 10.50.0.99
vm 101 on pve2
vm 102 on pve1
lies 101 on tank
lies 102 on tank
customer acme owns 101
at 6m storage tank dies on pve1 pve2 pve3
at 7m recovery begin pve2 tank
at 8m recovery approve pve2
at 20m recovery posts
at 21m recovery begin pve1
at 23m recovery posts
until 24m
expect journal outage-over before 20m
expect never says "resolved, end" before 21m
expect says "resolved, end"
