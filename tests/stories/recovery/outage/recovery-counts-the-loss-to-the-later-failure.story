# A storage is lost under one guest. Another guest runs on until the node dies.
# The data loss of each counts up to the failure that hit it.
# It would hurt if an operator approved a greater loss than the plan shows.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
shared tank kind nfs server 10.50.0.99
vm 101 on pve2
vm 102 on pve2 disk 8
lies 101 on tank
backup 101 on pbs aged 290m
backup 102 on pbs aged 110m
at 1m recovery begin pve2 tank
at 15m dies pve2
at 18m recovery off pve2 X
at 19m recovery plan pve2
until 20m
expect says "Lost: up to 4h5" after 18m
expect says "Lost: up to 2h" after 18m
