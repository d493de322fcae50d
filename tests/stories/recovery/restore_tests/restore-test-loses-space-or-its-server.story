# One test runs out of space, and another loses its connection to the Backup Server.
# The script only passes the errors on.
# Neither test has a result, and nobody is paged.

nodes 3 gib 64
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
vm 102 on pve2 disk 9
restore-tests
restore 101 fails-at 40
restore 101 error-is No space left on device
restore 102 fails-at 40
restore 102 error-is connection reset by peer
at 15m recovery cards
at 15m restore-tests show
until 16m
expect never journal restore-tried
expect never paged
expect told about not-run
expect says "has never run to a result"
