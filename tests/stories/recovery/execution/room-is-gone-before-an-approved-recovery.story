# Both other nodes fill up while an approved guest waits for the restore before it.
# The guest is left to a person, who is paged.
# It would hurt if its start made the node run out of memory.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 80 gib 2
vm 102 on pve2 disk 90 gib 40
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 7m node pve1 uses 110
at 7m node pve3 uses 110
until 30m
expect did restore_job 2
expect paged within 2m of 7m
