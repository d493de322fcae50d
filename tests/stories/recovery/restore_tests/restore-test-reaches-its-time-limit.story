# A restore is so slow that it reaches its time limit.
# It is cancelled and its copy removed, which is reported and is no failed backup.
# The other guest is tested, and the slow one is named.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 2
vm 102 on pve1 disk 4
restore-script
restore-tests time-limit 2m agent-wait 1m
restore rate pbs 1
at 6m restore rate pbs 200
at 12m restore-tests show
at 12m recovery cards
until 13m
expect did restore_cancel 1
expect never journal red-card
expect journal restore-tried result=answered guest=102
