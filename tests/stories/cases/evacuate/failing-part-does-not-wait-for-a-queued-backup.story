# A backup job begins while a node with a failed fan is drained.
# The queued guest leaves, and the journal says that it may miss this backup.
# It would hurt if it stayed on the failing node for the whole job.

nodes 3 gib 256
canary
vm 101 on pve2 gib 8
vm 102 on pve2 gib 16
vm 103 on pve2 gib 16
at 1m alarm pve2 FAN3
after draining 2s backup-job 3000 of 102 103
until 30m
expect migrate 103
expect journal may-miss-backup
