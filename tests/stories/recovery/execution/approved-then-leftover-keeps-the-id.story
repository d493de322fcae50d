# A restore fails while pitlane is paused, and an operator gives its backup up.
# What the restore left is then for the printed commands to park.
# pitlane does not offer a guest that would wait for its file for ever.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 20
restore 101 fails-at 80
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 6m20s ask pause drill
at 9m recovery failed 101
at 10m ask resume
at 12m recovery progress pve2
until 13m
expect never did restore_job after "recovery failed"
