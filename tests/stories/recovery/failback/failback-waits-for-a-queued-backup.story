# A failback is ordered while a backup job has the recovered guest in its queue.
# The guest moves back after its backup.
# It would hurt if the failback cost the first backup since the restore.

nodes 3
channels pager ops
recovery rate pbs 100
restore-script
soak 10s
vm 101 on pve1
vm 102 on pve3
vm 201 on pve2
at 1m dies pve2
at 4m recovery off pve2 X
at 5m recovery approve pve2
at 7m boots pve2
at 9m ask done
at 12m backup-job 240 of 101 102 201
at 13m recovery failback pve2
until 25m
expect guest 201 runs on pve2
expect never migrate 201 to pve2 before 20m
