# A VM is to be started from its shared disk, and an operator marks that as failed.
# The next plan restores its backup.
# It would hurt if a damaged shared disk left no way to the backup.

nodes 3
channels pager ops
recovery rate pbs 1000
vm 101 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery failed 101
at 8m recovery plan pve2
at 8m recovery paste 101 takes 1m
until 12m
expect disk 101 scsi0 is restored
