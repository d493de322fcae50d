# A guest is skipped twice. `recovery failed` takes it back in, and then `recovery retry` does.
# It comes back from its newest backup.
# It would hurt if undoing a skip cost a day of data.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
backup 101 on pbs aged 2h
backup 101 on pbs aged 5h
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery skip 101
at 7m recovery failed 101
at 8m recovery skip 101
at 9m recovery retry 101
at 12m recovery approve pve2
until 16m
expect journal line-marked mark=reopened 2
expect guest 101 runs on pve1
