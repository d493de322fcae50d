# The test of the newest backup fails. The next test takes the older one, and succeeds.
# The status stays red.
# When the node dies, the plan skips the newest backup and says why.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
backup 101 on pbs aged 2h
backup 101 on pbs aged 5h
restore-tests every 1h
restore 101 fails-at 40
at 70m recovery cards
at 72m dies pve2
at 76m recovery plan pve2
until 77m
expect journal restore-tried result=failed 1
expect journal restore-tried result=answered after 1h
expect says "red 101" after 69m
expect says "Not pbs:backup/vm/101/2026-03-02T06:00:00Z: its restore test failed"
expect says "Lost: up to 6h"
