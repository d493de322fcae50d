# A VM and a container are tested one after the other, and the smallest comes first.
# Their own restore and boot times become their recovery times, and nobody is reminded to paste commands.
# A guest that is left out gets the measured rate.

nodes 3
channels pager ops
recovery
recovery trial-every 10m
vm 101 on pve2 disk 8
ct 102 on pve1 disk 2
vm 103 on pve3 disk 20
restore-script
restore-tests skip 103
restore 101 boots-in 45s
restore 102 boots-in 3s
at 10m recovery cards
at 10m restore-tests show
until 20m
expect journal restore-tried result=answered guest=102 before journal restore-test-changed kind=started guest=101
expect journal restore-tried result=answered 2
