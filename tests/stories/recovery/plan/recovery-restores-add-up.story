# Five restores share one backup server: the forecast is their sum.
# The first takes twice as long, and the other times are corrected.
# The customer and the status page get the new time.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 60
vm 102 on pve2 disk 60
vm 103 on pve2 disk 60
vm 104 on pve2 disk 60
vm 105 on pve2 disk 60
customer acme owns 101 owns 102 owns 103 owns 104 owns 105
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery begin pve2
at 7m recovery plan pve2
at 8m recovery paste 101 takes 21m
at 31m recovery plan pve2
at 32m recovery posts
until 33m
expect journal letters-written occasion=outage-update after journal guest-recovered
