# The target of a restore reboots in the middle of it, and comes back with a locked, half-restored guest.
# pitlane pages, parks that guest, and gives the real one its file back.
# A retry restores it.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
size pve1 gib 512
vm 101 on pve2 disk 60
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2

at 7m dies pve1
at 7m boots pve1
at 10m recovery progress pve2
at 11m recovery retry 101
at 18m recovery all-run pve2
until 19m
expect paged within 2m of "dies pve1"
expect journal recovery-execution kind=file-put-back before "recovery retry"
expect guest 101 runs on pve1
