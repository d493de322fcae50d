# The node returns during a restore, so the guest gets its own file back.
# It does not start there, and no plan would try again.
# Operators are paged with the cause.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 60
restore 101 start-fails
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 7m boots pve2
until 14m
expect journal recovery-execution kind=left-to-person guest=101
expect paged after journal recovery-execution kind=file-put-back
