# The BMC is the only evidence that the node is off, and it stops answering after the approval.
# The restore that has begun ends, but the next one waits.
# A person's confirmation lets it begin, without a new approval.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
bmc
recovery serial pve2 5N81-4D2W
vm 101 on pve2 disk 40
vm 102 on pve2 disk 41
bmc pve2 serial 5N81-4D2W

at 2m dies pve2
at 6m recovery approve pve2
at 6m20s bmc pve2 hangs
at 11m recovery progress pve2
at 12m recovery off pve2 5N81-4D2W
at 18m recovery all-run pve2
until 19m
expect never journal recovery-execution kind=begun guest=102 before "recovery off"
expect journal recovery-execution kind=begun guest=102
expect journal recovery-execution kind=approved 1
