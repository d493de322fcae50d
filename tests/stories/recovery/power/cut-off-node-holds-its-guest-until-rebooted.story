# A silent node, pve2, is wrongly confirmed as off, and its recovery is approved.
# pve2 rejoins without a reboot, and its guest's new node dies.
# The guest is withheld until pve2 has rebooted.

nodes 5
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2
at 2m cut pve2 silent
at 5m recovery off pve2 X
at 6m recovery approve pve2
at 10m uncut pve2
at 12m dies pve1
at 15m recovery off pve1 X
at 16m recovery commands pve1
at 16m recovery approve pve1
at 18m dies pve2
at 20m boots pve2
at 23m recovery approve pve1
until 26m
expect request 4 refused
expect never did restore_job after "dies pve1" before 22m
expect journal guest-recovered 2
