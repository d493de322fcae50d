# A person switches a replication job off while a long restore test runs.
# The test's copy cannot be the cause, so the notification does not wait for the end of the test.
# Where tests follow each other all day, it would otherwise never come.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 2
vm 102 on pve2 disk 8
replica 102 on pve3
restore-script
restore-tests only-on pve1 skip 102 agent-wait 20m
restore 101 boots-in 17m
at 5m replica 102 off
until 22m
expect told about red-cards before journal restore-tried
