# A shared storage is declared lost on one node, and is listed as working again after it was rebuilt.
# Another node's guest on it still needs its restore.
# It would hurt if that guest counted as recovered because its process still runs.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
shared tank kind nfs server 10.50.0.99
vm 101 on pve2
vm 102 on pve1
lies 101 on tank
lies 102 on tank
at 6m storage tank dies on pve1 pve2 pve3
at 7m recovery begin pve2 tank
at 9m storage tank works on pve1 pve2 pve3
at 12m recovery plan pve1
until 13m
expect says "102 (vm102): restore from pbs" after 11m
expect never journal guest-recovered
