# An operator reports that a manual restore test has failed.
# The status then counts on the older backup.
# A successful repetition clears the newer one.

nodes 3
channels pager ops
recovery rate pbs 200
vm 101 on pve2 disk 8
backup 101 on pbs aged 2h
backup 101 on pbs aged 5h
at 3m recovery tried 101 failed
at 6m recovery cards
at 10m recovery tried 101 2m
at 14m recovery cards
until 15m
expect says "lost: up to 5h" before 10m
expect says "lost: up to 2h" after 13m
