# One guest is replicated and current; another's replication has failed for months, a third's was switched off, a fourth's is late.
# The recoverability cards: failing, off and late are told with how far they are behind; a replica never stands in for a backup.
# It would hurt if a restore found months of data missing.

# Tests the check recoverability.
nodes 4
ceph 2
mode approve
vm 101 on pve2
vm 102 on pve2
# A running VM could go only to the target of its disabled job, which would block the drain.
ct 103 on pve2
vm 104 on pve2
replicates 101 to pve3 behind 5m
replicates 102 to pve3 behind 60d failing 400
replicates 103 to pve3 behind 30d off
replicates 104 to pve3 behind 3h
at 1m flaps pve2 FAN3 times 3 every 60
at 6m cards pve2
until 10m
expect warned replication-ill 3
