# For 40 minutes no backup can be read. The one that was read before keeps the guest green.
# A new backup makes it yellow, with the cause, until a later attempt succeeds.
# It would hurt if the saved configuration passed for the content of the new backup.

nodes 3
recovery rate pbs 100
vm 101 on pve2 disk 8
at 2m spoil BackupDescription unreachable for 2400
at 20m recovery cards
at 21m backed-up 101 0s
at 35m recovery cards
at 60m recovery cards
until 61m
expect says "green 101" within 1m of 20m
expect says "yellow 101" within 1m of 35m
expect says "is a guess" within 1m of 35m
expect says "green 101" after 60m
