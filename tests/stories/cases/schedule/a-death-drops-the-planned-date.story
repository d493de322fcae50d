# A node dies three days before its planned maintenance, and its case becomes the repair.
# The operators are told that the date is dropped.
# It would hurt if a technician came on that date to a node that nobody drains.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
size pve1 gib 512
vm 101 on pve2
at 10s ask plan pve2 in 3d for 2h yes
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
until 10m
expect journal handed-over
expect told about date-dropped 1
