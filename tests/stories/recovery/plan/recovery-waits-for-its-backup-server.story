# Three guests are approved, and the Backup Server is away for three minutes.
# Operators are paged once. When it answers, all guests are restored under the same approval.
# Otherwise every guest would fail, page, and need its own retry.

nodes 3
channels pager ops
recovery rate pbs 100
restore-script
vm 101 on pve2 disk 8
vm 102 on pve2 disk 8
vm 103 on pve2 disk 8
at 1m dies pve2
at 4m recovery off pve2 X
at 295s estate store pbs hangs
at 5m recovery approve pve2
at 8m estate store pbs answers
at 14m recovery all-run pve2
until 15m
expect paged about storage 1
expect paged 1 after 5m
