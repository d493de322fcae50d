# A backup job begins just after HA was asked to empty the node.
# Operators are told of HA's guest, and the planned shutdown waits for the job.
# It would hurt if a backup were lost without a word, or a guest were off for the whole job.

nodes 3
channels oncall ops
vm 101 on pve2
vm 201 on pve2 ha
vm 202 on pve2
at 1m ask drain pve2 yes shut-down 202
after draining 2s backup-job 300 of 101 201 202
until 25m
expect told about may-miss-backup 1
expect never did shutdown before 10m
expect case 1 is handed-over
