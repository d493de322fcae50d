# A recovery is approved, and pitlane dies before its jobs reach a node.
# The next day it asks again.
# It would hurt if it started guests that people had meanwhile replaced.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
soak 2m
vm 101 on pve2
vm 102 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 5m30s restore call-lost 100
at 6m recovery approve pve2
at 6m10s pitlane dies for 72000
at 1h restore call-lost 0
at 20h20m recovery off pve2 X
at 20h30m recovery approve pve2 as bob
until 20h45m
expect never did restore_job after 1h before 20h29m
expect did restore_job after 20h29m
