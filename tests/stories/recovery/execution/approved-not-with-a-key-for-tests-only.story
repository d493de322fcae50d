# The restore key is limited to tests, and a node dies.
# The plan offers no approval that every node would refuse.
# The operator pastes the commands.

nodes 3
channels pager ops
recovery
restore-script
vm 101 on pve2
restore tests-only
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery progress pve2
at 6m recovery approve pve2
at 7m recovery paste 101
at 9m recovery all-run pve2
until 10m
expect request 2 refused
expect never did restore_job
expect guest 101 runs on pve1
