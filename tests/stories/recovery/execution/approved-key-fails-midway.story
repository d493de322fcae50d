# The script stops answering during the first of three restores, as when its key is revoked.
# pitlane pages, and shows the commands again. A person pastes one block.
# When the script answers again, pitlane restores only the guest that is left.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
vm 102 on pve2 disk 9
vm 103 on pve2 disk 10
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2

at 6m15s restore script unreachable on pve1
at 6m15s restore script unreachable on pve3
at 8m recovery notice
at 8m recovery progress pve2
at 9m recovery paste 102 takes 1m
at 12m restore script works on pve1
at 12m restore script works on pve3
at 15m recovery all-run pve2
until 16m
expect paged within 2m of "script unreachable"
expect did restore_job 4
expect journal guest-recovered 3
