# A node dies with guests on shared storage, with a replica, with only a backup, in HA, switched off, and tied to its hardware.
# Nothing can be approved before it is confirmed off. One approval then brings back all that pitlane can, and the forecast holds.
# When the node returns, it starts none of them again.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2
ct 102 on pve2 lock backup
vm 103 on pve2 disk 8
replica 103 on pve3
vm 104 on pve2 disk 40
ct 105 on pve2 disk 20
vm 106 on pve2 ha
stopped 107 on pve2 noboot disk 8
vm 108 on pve2 device hostpci0
customer acme owns 101 owns 104
at 2m dies pve2
at 3m30s recovery approve pve2
at 4m5s recovery notice
at 5m recovery off pve2 X
at 7m recovery progress pve2
at 7m recovery remember-forecast pve2
at 7m recovery approve pve2
at 9m recovery progress pve2
at 16m recovery forecast-held pve2 25
at 16m recovery progress pve2
at 17m recovery skip 108
at 18m boots pve2
until 22m
expect request 1 refused
expect never did restore_job before 7m
expect did restore_job
