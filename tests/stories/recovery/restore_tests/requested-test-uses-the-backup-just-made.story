# A guest has no backup. An operator makes one, and asks for a restore test at once.
# pitlane reads the lists of backups first, and tests the new backup.
# Otherwise the test would be refused for a quarter of an hour, or test an older backup.

nodes 3
channels pager ops
recovery rate pbs 100
restore-script
restore-tests skip 101
vm 101 on pve2 disk 8
no-backup 101
at 3m backed-up 101 1m
at 4m recovery test 101
until 10m
expect request 1 accepted
expect did restore_job
