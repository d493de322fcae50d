# A node lists its jobs, but every request to start a migration fails.
# After five minutes the failback is given up, and operators are told.
# The guests stay where they run.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
soak 2m
vm 101 on pve2
vm 102 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 12m boots pve2
at 14m ask done "changed the board"
at 21m restore call-lost 100
at 22m recovery failback pve2
until 30m
expect journal Failback kind=called-off within 6m of "recovery failback"
expect never migrate any
