# A restore fails at 90 %, twice. Each time pitlane parks what it left, and gives the guest its own file back.
# The next guest is not delayed. The page offers a retry and the next backup.
# The older backup is another plan, so it waits for a new approval.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
vm 102 on pve2 disk 9
backup 101 on pbs aged 2h
backup 101 on pbs aged 26h
restore 101 fails-at 90 times 2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2

at 9m recovery notice
at 9m recovery progress pve2
at 10m recovery retry 101
at 10m recovery retry 102
at 13m recovery failed 101
at 15m recovery progress pve2
at 16m recovery approve pve2
at 19m recovery all-run pve2
until 20m
expect journal recovery-execution kind=file-put-back guest=101 2
expect never journal recovery-execution kind=begun after 13m before 16m
expect guest 101 runs on pve1
