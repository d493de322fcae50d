# A restored guest does not start, so an operator gives up its backup. The next one starts, but its data is no good either.
# The restore of the third backup fails once, and is retried.
# Each attempt needs its own approval, and no file replaces another.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
backup 101 on pbs aged 2h
backup 101 on pbs aged 26h
backup 101 on pbs aged 50h
restore 101 start-fails
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2

at 8m recovery failed 101
at 10m recovery approve pve2
at 12m recovery failed 101
at 13m human stops 101
at 14m recovery failed 101
at 15m restore 101 fails-at 50
at 16m recovery approve pve2
at 19m recovery progress pve2
at 20m recovery retry 101
at 23m recovery all-run pve2
until 24m
expect journal recovery-execution kind=approved 3
expect guest 101 runs on pve1
