# The API fails to read a new backup, and the first node lacks the restore script.
# The script of the next node reads it before the new list is stored, so the guest stays green.
# It would hurt if every nightly backup turned its guest yellow for a while.

nodes 3
restore-script
recovery rate pbs 100
vm 101 on pve2 disk 8
restore script missing on pve1
at 2m spoil BackupDescription unreachable times 1
at 3m backed-up 101 0s
at 15m30s recovery cards
until 18m
expect says "green 101" after 15m
