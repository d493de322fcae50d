# A storage is lost under one guest. Two others run on until the node dies.
# Journal, report and emails count the downtime of each guest from the failure that hit it.
# Customers would otherwise be told of a downtime that they did not have.

nodes 3
channels pager ops
recovery rate pbs 200
restore-script
shared tank kind nfs server 10.50.0.99
vm 101 on pve2
vm 102 on pve2 disk 8
vm 103 on pve2 disk 8
lies 101 on tank
backup 101 on pbs aged 290m
backup 102 on pbs aged 110m
backup 103 on pbs aged 110m
customer acme owns 101 owns 103
customer bakery owns 102
at 1m recovery begin pve2 tank
at 15m dies pve2
at 18m recovery off pve2 X
at 19m recovery approve pve2
at 30m recovery report
at 30m customers acme reads
until 31m
expect says "to bakery: [Example] Servers of yours were down; the recovery is over: Monday 2 March 2026, 08:15"
expect says "vm103: Runs again. It failed later: Monday 2 March 2026, 08:15"
