# The node dies while pitlane is down, and the cluster forgets its guests.
# The next process makes the plan from the stored wills.
# It has names, sizes, owner and start order.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
vm 102 on pve2 disk 40
start-order 102 1
customer acme owns 101 owns 102
at 1m pitlane dies for 600
at 2m dies pve2
at 14m recovery plan pve2
until 15m
expect paged about outage
expect says "102 (vm102) of acme: restore from pbs"
