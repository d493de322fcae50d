# One person approves a recovery during a pause, and then the policy requires two.
# The guest is recovered only after two have approved.
# It would hurt if one yes were enough where two are required.

nodes 3
mode approve
recovery rate pbs 200
restore-script
soak 2m
vm 101 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 5m30s ask pause "a look"
at 6m recovery approve pve2 by ana
at 7m second-person
at 8m ask resume
at 12m recovery approve pve2 by ana
at 13m recovery approve pve2 by ben
until 16m
expect never says "begins to bring 101" before 13m
expect guest 101 runs on pve1
