# The work is done while a backup job has the moved guest in its queue.
# The guest returns after its backup.
# It would hurt if a return, which is never urgent, cost a backup.

nodes 3
soak 10s
vm 101 on pve1
vm 102 on pve3
vm 201 on pve2
at 1m ask drain pve2 yes
at 5m backup-job 300 of 101 102 201
at 6m ask done
until closed
expect waits backup-running
expect never migrate 201 to pve2 before 15m
expect guest 201 runs on pve2
expect never journal may-miss-backup
