# Two nodes with a quorum device and replication are healthy, and have HA, backups and room.
# The verdict is YES without a warning.
# The plan of a rolling update has none either.

nodes 2
qdevice 1
rounds
vm 101 on pve1 ha disk 8
replicates 101 to pve2 behind 2m
vm 102 on pve1 disk 8
replicates 102 to pve2 behind 2m
vm 201 on pve2 ha disk 8
replicates 201 to pve1 behind 2m
vm 202 on pve2 disk 8
replicates 202 to pve1 behind 2m
system all offers kernel 7.0.14-2-pve
at 1m check pve1
at 1m check pve2
at 2m round plan "soak: 2m"
until 3m
expect shown yes 2
expect says "7.0.14-2-pve"
expect never warned anything
