# A node is only cut off from the cluster, and its guest still writes. Its plan cannot be approved.
# Then it dies, and so does a second node: without quorum the approval is refused, although a person has seen the node off.
# With quorum it is accepted.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2
at 2m cut pve2 corosync
at 6m recovery approve pve2
at 7m dies pve2
at 7m dies pve3
at 9m recovery off pve2 X
at 9m30s recovery approve pve2
at 10m boots pve3
at 14m recovery approve pve2
at 16m recovery all-run pve2
until 17m
expect request 1 refused
expect request 3 refused
expect never did restore_job before 14m
