# One person orders a failback during a pause, and then the policy requires two.
# The failback is called off.
# It would hurt if one yes were enough where two are required.

nodes 3
mode approve
recovery rate pbs 200
restore-script
soak 2m
vm 101 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 12m boots pve2
at 14m ask done
at 21m ask pause "a look"
at 22m recovery failback pve2
at 23m second-person
at 24m ask resume
until 28m
expect request 5 accepted
expect never migrate 101 to pve2
