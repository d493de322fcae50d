# A person starts a large guest on the only target while an approved guest waits for its turn.
# The approved guest is held, because the node lacks memory.
# It would hurt if pitlane overfilled the node.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve1 gib 80
vm 201 on pve2 disk 80 gib 2
vm 202 on pve2 disk 90 gib 80
vm 301 on pve3 gib 80
at 10s human stops 101
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 7m human starts 101
until 30m
expect did restore_job 2
expect paged about left-202
expect says "of memory" after 6m
