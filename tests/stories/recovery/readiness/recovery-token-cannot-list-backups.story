# The token may not list backups, which is the default.
# The card is yellow, and the commands take the newest backup from the storage of its job.
# A job that writes to the node itself is red all the same.

nodes 3
channels pager ops
recovery rate pbs 100
lacks VM.Backup
vm 101 on pve2 disk 8
store local kind dir own
at 1m recovery cards
at 2m recovery commands pve2
at 3m job to local
until 20m
expect says "yellow 101"
expect never journal red-card before "job to local"
expect journal red-card
