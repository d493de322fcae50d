# A failed node returns while its guest is being restored, and then the node of the restore dies.
# The guest gets its own configuration file back, and starts on its original node.
# Otherwise the script would forget which guest it took, and refuse to put the file back.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 100
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 7m boots pve2
at 9m dies pve1
until 16m
expect journal recovery-execution kind=file-put-back guest=101
expect guest 101 runs on pve2
