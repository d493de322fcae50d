# A guest that the script has recovered is deleted, and a new guest gets its ID.
# The failback leaves the new guest where it is.
# It would hurt if a guest that was never part of the outage were migrated.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
soak 2m
vm 101 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 12m boots pve2
at 14m ask done
at 20m replaced 101 by stranger
at 24m recovery home pve2
at 25m recovery failback pve2
until 28m
expect says "Guest 101 stays on pve1: its ID seems to belong to another guest"
expect request 4 refused
