# A node loses the record of a failback's job while the guest migrates.
# The job is not sent again.
# Its migration may still run, so the other guest stays where it is.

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
at 22m recovery failback pve2
at 22m21s restore jobs-forgotten on pve1
until 30m
expect did restore_job 1 after "recovery failback"
expect journal Failback kind=called-off within 1m of "jobs-forgotten"
expect guest 102 runs on pve3
