# A node lists its jobs, but every request to start one fails, as with a full disk.
# Operators are paged, and the plan shows the printed commands again.
# The guest comes back once the node accepts the job.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 5m30s restore call-lost 14
at 6m recovery approve pve2
at 14m recovery all-run pve2
until 15m
expect paged within 2m of "recovery approve"
expect guest 101 runs on pve1
