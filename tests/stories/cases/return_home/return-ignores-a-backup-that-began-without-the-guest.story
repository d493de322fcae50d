# Backup jobs already run on the other nodes when a guest is moved there.
# The guest cannot be in their queues, and returns at once.
# It would hurt if it waited for hours for the backups of others.

nodes 3
soak 10s
vm 101 on pve1
vm 102 on pve3
vm 201 on pve2
vm 103 on pve1
vm 104 on pve3
at 10s backup-job 3000 of 101 102 103 104
at 1m ask drain pve2 yes
at 6m ask done
until 12m
expect migrate 201 to pve2
expect never waits backup-running
