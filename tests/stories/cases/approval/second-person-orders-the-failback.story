# The policy requires two people, and a recovered guest is to move back.
# One person twice is not enough, and neither is a second after more than ten minutes.
# It would hurt if one person could restart guests where two have to agree.

nodes 3
mode approve
second-person
recovery rate pbs 200
restore-script
soak 2m
vm 101 on pve2
at 2m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2 by ana
at 7m recovery approve pve2 by ben
at 12m boots pve2
at 14m ask done
at 22m recovery failback pve2 by ana
at 23m recovery failback pve2 by ana
at 34m recovery failback pve2 by ben
at 35m recovery failback pve2 by ana
until 40m
expect never migrate 101 to pve2 before 35m
expect guest 101 runs on pve2
