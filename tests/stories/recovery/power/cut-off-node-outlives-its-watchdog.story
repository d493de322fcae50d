# A node with an active watchdog is cut off, answers minutes later, and then falls silent.
# The watchdog is no evidence any more, so the recovery waits for a person's confirmation.
# It would hurt if silence made refuted evidence count again.

nodes 3
recovery rate pbs 200
restore-script
vm 101 on pve2
vm 102 on pve2 ha
at 2m cut pve2 corosync
at 9m recovery proof pve2
at 10m cut pve2 silent
at 13m recovery proof pve2
at 14m recovery approve pve2
at 15m dies pve2
at 16m recovery off pve2 X
at 17m recovery approve pve2
until 20m
expect request 1 refused
expect never did restore_job before 17m
expect did restore_job
