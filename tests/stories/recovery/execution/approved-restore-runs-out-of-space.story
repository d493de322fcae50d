# A restore fails for lack of space, and the script only passes the error on.
# The operator marks the attempt as failed.
# The next plan keeps the newest backup, and changes the storage.

nodes 3 gib 64
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
backup 101 on pbs aged 2h
backup 101 on pbs aged 26h
restore 101 fails-at 90
restore 101 error-is No space left on device
at 6m dies pve2
at 9m recovery off pve2 X
at 10m recovery approve pve2
at 13m recovery progress pve2
at 14m recovery failed 101
at 16m recovery progress pve2
at 17m recovery approve pve2
until 21m
expect says "To restore the same backup elsewhere"
expect says "Lost: up to 2h" after 15m
expect guest 101 runs on pve3
