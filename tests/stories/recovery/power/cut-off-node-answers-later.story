# A silent node is wrongly confirmed as off, and then answers for a minute.
# Operators are paged with the address.
# The confirmation stays void when the node falls silent again.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2
at 2m cut pve2 silent
at 4m recovery begin pve2
at 4m recovery off pve2 X
at 5m cut pve2 corosync
at 6m cut pve2 silent
at 7m recovery approve pve2
until 9m
expect paged about unproved
expect request 3 refused
expect never did restore_job
