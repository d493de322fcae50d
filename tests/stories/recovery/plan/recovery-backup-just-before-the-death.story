# After the last reading one guest's backup is replaced and another gets its first; then the node dies.
# The plan waits for the lists, uses both backups, and says when it read them.
# A third backup arrives before `begin`, and the first letter has its time.

nodes 3
channels pager ops
recovery rate pbs 100
vm 101 on pve2 disk 8
vm 102 on pve2 disk 8
no-backup 102
vm 103 on pve2 disk 8
customer acme owns 103
at 1m pruned 101
at 1m backed-up 101 0s
at 1m backed-up 102 0s
at 2m dies pve2
at 3m1s recovery plan pve2
at 4m recovery plan pve2
at 4m30s backed-up 103 3m
at 5m recovery begin pve2
at 6m customers acme reads
until 7m
expect says "102 (vm102): restore from pbs"
expect says "Lost: up to 2m"
