# A backup job has an HA guest in its queue when the guest's node is ready again.
# HA maintenance ends only after the guest's backup, and the guest that was shut down starts at once.
# It would hurt if HA took the guest out of the queue.

nodes 3
soak 10s
vm 101 on pve1
vm 102 on pve3
vm 201 on pve2 ha
vm 202 on pve2
at 1m ask drain pve2 yes shut-down 202
at 5m backup-job 300 of 101 102 201
at 6m ask done
until 25m
expect never did maintenance_off before 15m
expect did start on=202 before 8m
expect never journal may-miss-backup
expect guest 201 runs on pve2
