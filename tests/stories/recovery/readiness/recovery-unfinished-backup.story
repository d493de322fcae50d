# The newest backups of two guests are unfinished; one has a whole one that is 40 days old.
# Both cards are red, and the verdict agrees.
# The plan restores the old backup, and says how much that loses.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
backed-up 101 40d unverified
backed-up 101 49h unfinished
backed-up 101 25h unfinished
backed-up 101 30m unfinished
vm 102 on pve2 disk 8
backed-up 102 30m unfinished
at 1m recovery cards
at 1m recovery plan pve2
at 1m recovery verdict pve2
until 2m
expect journal red-card guests=101
expect journal red-card guests=102
expect says "Lost: up to 5w5d"
