# A guest is recovered from pve2 to pve1, and from there to a third node.
# The script moves it back only to pve1, so the failback to pve2 uses the API.
# It would hurt if the order were accepted and then failed.

nodes 5
recovery rate pbs 200
restore-script
soak 10s
vm 201 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 10m dies pve1
at 13m recovery off pve1 X
at 14m recovery approve pve1
at 17m boots pve1
at 17m boots pve2
at 20m ask case 1 done
at 21m ask case 2 done
at 27m recovery failback pve1
at 32m recovery failback pve2
until 36m
expect journal Failback kind=moved 2
expect guest 201 runs on pve2
