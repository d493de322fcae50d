# A guest has more backups than pitlane keeps track of in ordinary times.
# In an outage, an operator chooses the oldest, and pitlane restores it.
# It would hurt if only backups with already damaged data could be chosen.

nodes 3 gib 64
channels pager ops
recovery rate pbs 200
restore-script
vm 101 on pve2 disk 8
backup 101 on pbs aged 1h
backup 101 on pbs aged 2h
backup 101 on pbs aged 3h
backup 101 on pbs aged 4h
backup 101 on pbs aged 5h
at 2m dies pve2
at 5m recovery off pve2 X
at 7m recovery choose 101 pbs:backup/vm/101/2026-03-02T03:00:00Z
at 8m recovery plan pve2
at 9m recovery approve pve2
until 16m
expect says "Lost: up to 5h" after 7m
expect journal guest-recovered 1
