# A rolling update begins during a test.
# The test is cancelled, and none starts until the update has ended.
# Then the guest is tested.

nodes 3
channels pager ops
recovery
rounds
soak 1m
system all offers kernel 7.0.14-2-pve
vm 101 on pve2 disk 60
restore-script
restore-tests
at 2m round begin "nodes: [pve3]" "soak: 1m"
at 4m restore-tests show
until 24m
expect did restore_cancel 1
expect never journal restore-test-changed kind=started after "round begin" before journal round-over
expect journal restore-tried result=answered
