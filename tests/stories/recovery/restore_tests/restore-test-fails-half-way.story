# A restore fails half way, and leaves an empty guest, which is removed.
# The guest turns red with the reason and is reported once, and the ID is not used again although the range has only two.
# A good test clears the red status.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 8
restore-script
restore-tests first-id 9000 last-id 9001
restore 101 fails-at 40
at 6m recovery cards
at 10m recovery test 101
at 15m recovery test 101
at 20m recovery cards
until 21m
expect journal restore-tried result=failed 1
expect told about red-cards 1
expect says "green 101" after journal restore-tried result=answered
