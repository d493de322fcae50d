# An operator pastes saved commands, which restore an older backup with the same disks as the planned one.
# Plan, report and letter say that their figure holds only for the planned backup.
# It would hurt if the customer relied on data that is gone.

nodes 3 gib 64
channels pager ops
recovery rate pbs 200
vm 101 on pve2 disk 8
customer acme owns 101
backed-up 101 23h
at 2m dies pve2
at 6m recovery begin pve2
at 6m recovery off pve2 X
at 8m recovery copy 101
at 9m backed-up 101 20m
at 30m recovery paste 101
at 35m recovery plan pve2
at 35m recovery report
at 35m customers acme reads
until 36m
expect says "It was restored by hand"
expect says "if the planned backup was restored"
expect says "earlier data may be missing too"
