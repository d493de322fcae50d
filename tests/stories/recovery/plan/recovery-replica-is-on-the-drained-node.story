# A guest is drained to the node of its replica, which then dies.
# The plan names the replica on the drained node, and uses it once that node is verified.
# It would hurt if an old backup were restored beside a fresh replica.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
soak 1m
vm 201 on pve2 disk 8
replica 201 on pve3
at 1m ask drain pve2 yes
at 6m dies pve3
at 9m recovery off pve3 X
at 10m recovery plan pve3
at 11m ask done "a new fan"
at 14m recovery approve pve3
until 20m
expect says "can be used once pve2 is back in service"
expect says "start its replica on pve2" after 11m
expect guest 201 runs on pve2
