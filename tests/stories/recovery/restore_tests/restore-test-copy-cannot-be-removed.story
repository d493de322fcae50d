# The job dies, and the node's script stops answering, so the copy stays.
# After half an hour somebody is paged, and tests go on elsewhere.
# When the script answers again, the copy is removed and the alert ends.

nodes 3
channels pager ops
recovery
vm 101 on pve2 disk 20
restore-script
restore-tests time-limit 2m slowest-rate 100 agent-wait 1m
at 1m30s restore script unreachable on pve1
at 1m30s restore job-killed on pve1
at 45m restore-tests show
at 50m restore script works on pve1
until 55m
expect paged about test-copy
expect journal restore-test-changed kind=copy-gone after "script works"
