# Two operators approve the same plan in the same second, and a third one later.
# Only the first approval counts.
# The guest is restored and started once.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
at 2m dies pve2
at 5m recovery off pve2 X

at 6m recovery read pve2
at 6m recovery approve pve2 as alice
at 6m recovery approve pve2 as bob
at 6m20s recovery approve pve2 as carol
at 9m recovery all-run pve2
until 10m
expect journal recovery-execution kind=approved 1
expect did restore_job 2
