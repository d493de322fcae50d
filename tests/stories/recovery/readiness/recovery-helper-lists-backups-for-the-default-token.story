# The token may not list backups, which is the default, and the helper lists them. Then the backup server hangs for a while.
# A guest with a backup is green and one without is red. While the list cannot be read, both are unknown.
# It would hurt if an old list kept a guest green, or if a failure were read as "no backup".

nodes 3
recovery rate pbs 100
lacks VM.Backup
lacks Datastore.AllocateSpace
helper-lists-backups
vm 101 on pve2 disk 8
vm 102 on pve2 disk 8
no-backup 102
at 1m recovery cards
at 2m estate store pbs hangs
at 18m recovery cards
at 19m estate store pbs answers
at 33m recovery cards
until 34m
expect journal red-card guests=102
expect never journal red-card guests=101
expect says "yellow 101" after "pbs hangs" before "pbs answers"
