# A person recovers a replicated guest in a way that pitlane has not followed, and its replication job is enabled.
# The old disk may hold newer data, and a migration would run that job.
# pitlane does not offer to move the guest back, and says why.

nodes 3
recovery rate pbs 200
restore-script
soak 10s
vm 101 on pve2 disk 8
replica 101 on pve3
at 2m dies pve2
at 6m recovery begin pve2
at 6m recovery off pve2 X
at 7m recovery copy 101
at 7m10s human parks 101
at 7m30s recovery done 101
at 7m40s human unparks 101 on pve2
at 8m recovery paste 101
at 8m replica 101 on pve2
at 14m boots pve2
at 16m ask done "changed the board"
at 21m recovery home pve2
until 22m
expect guest 101 runs on pve3
expect says "pitlane leaves 101 (vm101) on pve3: its replication would overwrite"
