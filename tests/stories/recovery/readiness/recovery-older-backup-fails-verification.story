# An older backup fails its verification after the newer ones were made or verified. The next backups build on those.
# The guest is yellow, however many backups follow, until one of the newer ones is verified again.
# It would hurt if the guest stayed green: the backups share the damaged chunk, and none of them can be restored.

nodes 3
recovery rate pbs 100
vm 101 on pve2 disk 8
backed-up 101 29h
backed-up 101 5h unverified
at 2m verified 101 29h failed
at 20m recovery cards
at 21m backed-up 101 0s unverified
at 22m backed-up 101 0s unverified
at 23m backed-up 101 0s unverified
at 24m backed-up 101 0s unverified
at 35m recovery cards
at 36m verified 101 5h ok
at 50m recovery cards
until 51m
expect says "yellow 101" within 1m of 20m
expect says "yellow 101" within 1m of 35m
expect says "green 101" after 50m
