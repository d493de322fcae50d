# The test of the newest backup fails once, so the status counts on the older backup.
# An operator repeats the test, which takes the newest backup again and succeeds.
# The status is green, with the newest backup.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
backup 101 on pbs aged 2h
backup 101 on pbs aged 5h
restore-tests every 1h
restore 101 start-fails
at 6m recovery cards
at 10m recovery test 101
at 20m recovery cards
until 21m
expect says "lost: up to 5h" before 10m
expect says "lost: up to 2h" after 19m
expect says "green 101" after 19m
