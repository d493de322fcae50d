# One guest is moved and another is restored, and neither starts.
# A guest that is later in the start order does not wait for them.
# A retry runs only what remains: nothing is restored twice.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2
vm 102 on pve2 disk 8
vm 103 on pve2
start-order 101 1
start-order 102 2
start-order 103 3
restore 101 start-fails
restore 102 start-fails
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2

at 9m recovery progress pve2
at 10m recovery retry 101
at 10m recovery retry 102
at 12m recovery all-run pve2
until 13m
expect journal guest-recovered guest=103 before "recovery retry"
expect journal guest-recovered 3
