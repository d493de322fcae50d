# No rate is known, and the reminder comes with its commands.
# A failed trial is a red card.
# A trial that worked sets the rate for every guest on the same storages.

nodes 3
channels pager ops
recovery trial-every 30m
vm 101 on pve2 disk 30
vm 102 on pve2 disk 300
at 1m recovery cards
at 32m recovery notice
at 40m recovery tried 101 failed
at 45m recovery tried 101 5m
at 47m recovery cards
until 1h10m
expect told about trial
expect never journal red-card before "tried 101 failed"
expect journal red-card
