# A node with planned work dies before its date. While pitlane is away for a day, people repair it and bring an HA guest back.
# pitlane must not set HA maintenance when it returns, although the dropped date is still ahead.
# It would hurt if HA moved guests off a node that has been in service for hours.

nodes 4
mode approve
channels oncall ops
vm 101 on pve2 ha
vm 102 on pve2
recovery rate pbs 200
restore-script
at 10s ask plan pve2 in 3d for 1h yes
at 1m dies pve2
at 5m recovery off pve2 X
at 6m recovery approve pve2 as alice
at 18m pitlane dies for 86400
at 20m boots pve2
at 40m human moves 101 to pve2
until 1470m
expect told about date-dropped 1
expect never did maintenance_on
expect guest 101 runs on pve2
