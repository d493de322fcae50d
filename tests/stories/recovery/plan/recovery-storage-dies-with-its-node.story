# pve1 serves the storage under guests of two nodes.
# Its own guest is restored from the backup, not moved, and the card of the other guest names the server.
# On the day the plan also tells how to recover the guest of the other node.

nodes 3
channels pager ops
recovery rate pbs 100
address pve1 10.50.0.1
shared tank kind nfs server 10.50.0.1 by node pve1
vm 101 on pve1
vm 102 on pve2
vm 103 on pve3
lies 101 on tank
lies 102 on tank
at 1m recovery cards
at 2m dies pve1
at 4m recovery off pve1 X
at 5m recovery commands pve1
at 6m recovery begin pve2 tank
at 7m recovery plan pve2
until 8m
expect says "101 (vm101): restore from pbs"
expect says "pitlane recovery begin pve2 --storage tank"
