# A VM has a thin disk with little data, which is larger than the free space of every storage.
# The plan names both figures, and leaves the restore to a person, whose commands bring the guest back.
# Otherwise the only advice would be to give the guest up.

nodes 3
channels pager ops
recovery rate pbs 100
restore-script
vm 101 on pve2 disk 4200
data 101 gib 150
at 30s recovery cards
at 1m dies pve2
at 4m recovery off pve2 X
at 5m recovery progress pve2
at 6m recovery paste 101
at 8m recovery all-run pve2
until 9m
expect says "paste its commands if you know that its data fit"
expect never did restore_job
