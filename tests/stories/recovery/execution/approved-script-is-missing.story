# One surviving node has no script, so its guest is left to a person, who pastes the block after the approval.
# The other node's guest is approved, but a person pastes an earlier copy of its block too.
# Each guest starts once.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 gib 32
vm 102 on pve2 gib 32
restore script missing on pve3
at 2m dies pve2
at 5m recovery off pve2 X

at 6m recovery progress pve2
at 6m recovery copy 101
at 6m recovery approve pve2
at 6m5s recovery paste 101
at 7m recovery paste 102
at 9m recovery all-run pve2
until 10m
expect did restore_job 1
expect journal guest-recovered 2
