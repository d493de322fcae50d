# A node loses only corosync, and a person confirms it as off.
# Confirmation and approval are refused while its API answers, and also while only SSH does.
# Its guest stays where it runs.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2
at 2m cut pve2 corosync
at 4m recovery off pve2 X
at 5m service pve2 pveproxy stops
at 6m recovery off pve2 X
at 7m recovery approve pve2
until 9m
expect request 1 refused
expect request 2 refused
expect never did restore_job
expect guest 101 runs on pve2
