# A dead storage works again while its guest is being restored on another node.
# The restored copy is older than the guest's own disks, so it never runs.
# The guest gets its file back, and starts on its own node.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 60
at 6m storage local-lvm dies on pve2
at 8m recovery approve pve2
at 10m storage local-lvm works on pve2
until 17m
expect journal recovery-execution kind=file-put-back guest=101
expect guest 101 runs on pve2
