# A copy is restored and runs for some minutes.
# It is in no guest list, recovery status, recovery plan or drain plan.
# Only the schedule and the list of what is owed show it.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 2
vm 102 on pve1
customer acme owns 101 owns 102
restore-script
restore-tests only-on pve1 skip 102 agent-wait 20m
restore 101 boots-in 17m
at 16m restore-tests guests
at 16m recovery cards
at 16m recovery plan pve1
at 16m check pve1
at 16m restore-tests show
at 16m restore-tests owed
until 22m
expect says "pitlane counts the guests 101 and 102"
expect shown yes
