# A page shows three guests that are down. A colleague skips one, and gives up the backup of another.
# The old page cannot call the first recovered, nor give up the next backup of the second. It still skips the third.
# It would hurt if a guest that must stay off counted as back, or a good backup were given up untried.

nodes 3
channels pager ops
recovery rate pbs 200
vm 101 on pve2
vm 102 on pve2 disk 8
backup 102 on pbs aged 2h
backup 102 on pbs aged 5h
backup 102 on pbs aged 7h
vm 103 on pve2
at 2m dies pve2
at 4m recovery begin pve2
at 5m recovery off pve2 X
at 6m page loads recovery/pve2
at 7m recovery skip 101
at 7m recovery failed 102 damaged
at 470s page sends
at 475s human parks 101
at 8m recovery done 101
at 530s page sends
at 9m recovery failed 102 damaged
at 590s page sends
at 10m recovery skip 103
at 11m page loads recovery/pve2
at 12m recovery skip 103
at 770s page sends
at 13m recovery retry 103
until 14m
expect request 9 refused
expect request 5 refused
expect request 6 refused
expect journal line-marked 4
expect journal line-marked mark=failed 1
expect journal line-marked mark=skipped 3
