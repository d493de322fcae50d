# pitlane is killed after a guest was parked, and stays away until its restore is over. Two calls get lost, too.
# The job goes on without it. After the restart it reads the result, starts the guest, and begins the next one.
# No guest is restored twice.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 20
vm 102 on pve2 disk 30
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2

at 6m restore call-lost
at 6m25s pitlane dies for 240
at 10m restore answer-lost
at 15m recovery all-run pve2
until 16m
expect did restore_job 4
expect journal guest-recovered 2
